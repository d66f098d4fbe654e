using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Raft;
using Xunit;

namespace Predastore.Actors.Tests.Raft;

/// <summary>The two ends of a transfer that was cut.</summary>
public sealed class ResumableSnapshotSpecs
{
    private const int KeptBytes = 512 << 10;

    [Fact]
    public void Stream_should_be_the_same_wherever_it_resumes()
    {
        var random = new Random(1);
        byte[] bytes = new byte[5_000_000], arrived = new byte[bytes.Length + 300_000];
        random.NextBytes(bytes);
        using var snapshot = new ResumableSnapshot(new Source(bytes), 1, KeptBytes);
        int offset = 0;
        while (snapshot.Read(arrived.AsSpan(offset, random.Next(1, 300_000))) is > 0 and int read)
        {
            offset += read;
            if (random.Next(10) > 0)
                continue;
            offset = Math.Max(1, (int)snapshot.ReadBytes - (random.Next(2) == 0 ? KeptBytes : random.Next(KeptBytes)));
            Assert.True(snapshot.TryResumeAt((ulong)offset));
        }

        Assert.True(bytes.AsSpan().SequenceEqual(arrived.AsSpan(0, offset)));
    }

    [Theory]
    [InlineData(0ul)]
    [InlineData(1_000_000ul - KeptBytes - 1)]
    [InlineData(1_000_001ul)]
    [InlineData(ulong.MaxValue)]
    public void Offset_outside_the_kept_bytes_should_give_the_snapshot_up(ulong offset)
    {
        using var snapshot = new ResumableSnapshot(new Source(new byte[1_000_000]), 1, KeptBytes);
        while (snapshot.Read(new byte[100_000]) > 0)
            Assert.True(snapshot.MayResume);

        Assert.False(snapshot.TryResumeAt(offset));
        Assert.False(snapshot.MayResume);
    }

    [Fact]
    public void End_that_nobody_takes_back_should_be_closed()
    {
        var time = new FakeTimeProvider();
        var cut = new CutTransfers<Source>(time);
        Source forgotten = new([]), taken = new([]), late = new([]);
        cut.Keep(1, forgotten);
        cut.Keep(2, taken);
        Assert.Same(taken, cut.Take(2));
        time.Advance(cut.Patience);
        Assert.Equal((true, false), (forgotten.IsClosed, taken.IsClosed));

        cut.Keep(2, taken);
        cut.Dispose();
        cut.Keep(3, late);
        Assert.True(taken.IsClosed && late.IsClosed);
    }

    private sealed class Source(byte[] bytes) : ISnapshotSource
    {
        private readonly MemoryStream _bytes = new(bytes);

        public LogPosition Position => default;

        public bool IsClosed => !_bytes.CanRead;

        public int Read(Span<byte> buffer) => _bytes.Read(buffer);

        public void Dispose() => _bytes.Dispose();
    }
}
