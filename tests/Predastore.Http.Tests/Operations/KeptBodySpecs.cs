using Predastore.Http.Requests;
using Predastore.Shards.Codec;

namespace Predastore.Http.Tests.Operations;

public sealed class KeptBodySpecs
{
    private const int Stripe = 128 << 10;

    private readonly byte[] _bytes = [.. Enumerable.Range(0, 100_000).SelectMany(number => BitConverter.GetBytes(number))];

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    [InlineData(4)]
    public async Task Body_should_start_again_after_its_reader_has_released_the_buffers(int stripes)
    {
        await using var body = new KeptBody(new MemoryStream(_bytes), _bytes.Length);
        byte[] start = new byte[4097];
        await body.ReadExactlyAsync(start);
        Assert.Equal(_bytes[..start.Length], start);
        foreach (byte[] expected in _bytes[start.Length..].Chunk(Stripe).Take(stripes))
        {
            using var stripe = new SharedBuffer(Stripe);
            int count = await body.ReadAtLeastAsync(stripe.Memory, Stripe, throwOnEndOfStream: false);
            Assert.Equal(expected, stripe.Memory[..count].ToArray());
        }

        using var again = new MemoryStream();
        await (await body.ReopenAsync(default)).CopyToAsync(again);
        Assert.Equal(_bytes, again.ToArray());
    }

    [Fact]
    public async Task Filled_buffer_should_be_borrowed_until_the_body_is_disposed()
    {
        var stripe = new SharedBuffer(Stripe);
        await using (var body = new KeptBody(new MemoryStream(_bytes), _bytes.Length))
        {
            await body.ReadExactlyAsync(stripe.Memory);
            stripe.Release();
            Assert.Equal(_bytes[..Stripe], stripe.Memory.ToArray());
        }

        Assert.Throws<ObjectDisposedException>(() => stripe.Memory);
    }

    [Fact]
    public async Task Failed_read_should_be_remembered()
    {
        await using var body = new KeptBody(new MemoryStream(_bytes), _bytes.Length + 1);
        await Assert.ThrowsAsync<EndOfStreamException>(() => body.CopyToAsync(Stream.Null));
        Assert.True(body.IsReading);
    }
}
