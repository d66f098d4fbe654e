using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Predastore.Http.Requests;

namespace Predastore.Http.Tests.Limits;

public sealed class ResetStreamSpecs
{
    [Fact]
    public async Task Reset_between_two_calls_should_count_as_a_client_that_has_gone()
    {
        using var body = new TimedBody(new ResetStream(), TimeSpan.FromMinutes(1), chunks: false);
        Assert.Throws<ConnectionResetException>(() => body.AdvanceTo(default));
        await Assert.ThrowsAsync<ConnectionResetException>(async () => await body.ReadAsync());
    }

    /// <summary>The body of an HTTP/2 request in Kestrel, if the client resets it just after each <c>TryRead</c>.</summary>
    private sealed class ResetStream : PipeReader
    {
        public override bool TryRead(out ReadResult result) => (result = default).IsCompleted;

        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) => throw new IOException();

        public override void AdvanceTo(SequencePosition consumed) => throw new IOException();

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => throw new IOException();

        public override void CancelPendingRead() => throw new IOException();

        public override void Complete(Exception? exception = null) => throw new IOException();
    }
}
