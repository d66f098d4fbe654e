using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Journal;
using Predastore.Actors.Tests.Metadata;
using Predastore.Shards.Disk;
using Xunit;

namespace Predastore.Actors.Tests.Golden;

/// <summary>
/// Makes the golden logs of the state that it is built in; <c>scripts/golden.sh</c> runs it, once for each release. They stay for ever: what a
/// released program wrote must be applied as that program did.
/// </summary>
public sealed class GoldenLogWriter
{
    private const int Seeds = 4;
    private const int RandomCommands = 400;

    private static readonly string? Out = Environment.GetEnvironmentVariable("GOLDEN_LOGS");

    [SkippableFact]
    [Trait("Tier", "Script")]
    public void Random_commands_and_every_command()
    {
        Skip.If(Out is null, "scripts/golden.sh runs it for a release");
        for (int seed = 1; seed <= Seeds; seed++)
        {
            using var random = new Bench();
            RandomLog.Run(random, new Random(seed), RandomCommands);
            Write(random, $"random-{seed}");
        }

        using var every = new Bench();
        EveryCommand.Run(every);
        Write(every, "every-command");
    }

    /// <summary>What a replica committed, out of its journal, up to where its rows stand.</summary>
    [SkippableFact]
    [Trait("Tier", "Script")]
    public async Task Journal_of_a_replica()
    {
        string? folder = Environment.GetEnvironmentVariable("GOLDEN_REPLICA");
        Skip.If(Out is null || folder is null, "scripts/golden.sh runs it for a release");
        using var journal = new JournalStore(new RocksKvFactory(), Path.Combine(folder, "journal"));
        List<JournalRecord> events = await journal.ReadAsync(reader => reader.Events("raft"));
        RaftLog log = RaftState.Replay(events.Select(saved => JournalEvent.Parser.ParseFrom(saved.Payload))).Log;
        Assert.Equal(0UL, log.BaseIndex);

        string state = Assert.Single(Directory.EnumerateDirectories(Path.Combine(folder, "state"), "state-*"));
        using MetadataStore rows = Bench.Open(new RocksKvFactory(), state);
        MetadataEntry[] entries = [.. log.Slice(1, rows.AppliedIndex, long.MaxValue)
            .Select(entry => new MetadataEntry(entry.Index, entry.Term, entry.Kind is EntryKind.EntryCommand ? entry.Data.Memory : default))];
        new GoldenLog(GoldenLog.HashOf(rows), entries).Write(Path.Combine(Out, "cluster.log.gz"));
    }

    private static void Write(Bench bench, string name) =>
        new GoldenLog(GoldenLog.HashOf(bench.Store), bench.Log).Write(Path.Combine(Out!, $"{name}.log.gz"));
}
