using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;
using Xunit;

namespace Predastore.Actors.Tests.Raft;

public sealed class RaftBulkSpecs
{
    [Fact]
    public async Task Message_that_cannot_be_sent_should_not_hold_up_those_after_it()
    {
        await using var transport = new BrokenTransport();
        await using var bulk = new RaftBulk(
            new ShardClient(transport), _ => new Peer(2, "127.0.0.1", 1), null!, new RaftGroup());
        for (int i = 1; i <= 2; i++)
        {
            bulk.Send(2, new RaftMessage { Type = MessageType.MessageAppend });
            await ShellBench.UntilAsync(() => transport.Dials == i && !bulk.HasPending(2));
        }
    }

    [Fact]
    public void Waiting_appends_should_be_joined_only_if_one_continues_the_other()
    {
        RaftMessage first = Append(after: 10, entries: 2);
        RaftMessage second = new(Append(after: 12, entries: 1)) { LogTerm = 5, Commit = 11 };

        Assert.Equal(new RaftMessage(Append(after: 10, entries: 3)) { Commit = 11 }, UnsentMessages.Join(first, second));
        Assert.Equal((2, 1), (first.Entries.Count, second.Entries.Count));
        Assert.Null(UnsentMessages.Join(first, Append(after: 11, entries: 1)));
        Assert.Null(UnsentMessages.Join(first, new(second) { Term = 6 }));
        Assert.Null(UnsentMessages.Join(first, new(second) { Type = MessageType.MessageHeartbeat }));

        static RaftMessage Append(ulong after, int entries) => new()
        {
            Type = MessageType.MessageAppend,
            Term = 5,
            LogIndex = after,
            LogTerm = 4,
            Entries = { Enumerable.Range(1, entries).Select(number => new Entry { Index = after + (ulong)number, Term = 5 }) },
        };
    }

    private sealed class BrokenTransport : ITransport
    {
        private int _dials;

        public int Dials => Volatile.Read(ref _dials);

        public TransportKind Kind => TransportKind.Tls;

        public ValueTask<ITransportStream> OpenAsync(Peer peer, CancellationToken cancel)
        {
            Interlocked.Increment(ref _dials);
            throw new InvalidOperationException("an error that no contract names");
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
