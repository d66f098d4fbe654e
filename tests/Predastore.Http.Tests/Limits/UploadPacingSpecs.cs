using System.IO.Pipelines;
using Predastore.Http.Requests;

namespace Predastore.Http.Tests.Limits;

/// <summary>Every byte of a request body counts against a bandwidth limit, however the body arrives.</summary>
public sealed class UploadPacingSpecs : IDisposable
{
    private readonly Pipe _client = new();
    private readonly TimedBody _body;
    private long _counted;

    public UploadPacingSpecs() => _body = new TimedBody(_client.Reader, TimeSpan.FromMinutes(1), chunks: false)
    {
        Pace = (bytes, cancel) =>
        {
            cancel.ThrowIfCancellationRequested();
            _counted += bytes;
            return ValueTask.CompletedTask;
        },
    };

    public void Dispose() => _body.Dispose();

    [Theory]
    [InlineData(1000)]
    [InlineData(600, 400)]
    [InlineData(0, 1, 999)]
    public async Task Each_byte_should_count_once(params int[] reads)
    {
        await _client.Writer.WriteAsync(new byte[1000]);
        await _client.Writer.CompleteAsync();
        foreach (int bytes in reads)
            _body.AdvanceTo((await _body.ReadAsync()).Buffer.GetPosition(bytes));
        Assert.Equal(1000, _counted);
    }

    [Fact]
    public async Task Cancelled_wait_should_leave_the_body_readable_for_the_web_server()
    {
        await _client.Writer.WriteAsync(new byte[1000]);
        await Assert.ThrowsAsync<OperationCanceledException>(() => _body.ReadAsync(new CancellationToken(true)).AsTask());
        Assert.True(_client.Reader.TryRead(out ReadResult rest));
        Assert.Equal(1000, rest.Buffer.Length);
    }
}
