using System.Collections.Concurrent;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Raft;

namespace Predastore.Actors.Tests.Raft;

public sealed class ReplayFailureSpecs
{
    [Fact]
    public async Task Replica_that_keeps_running_out_of_memory_should_end_its_node()
    {
        ConcurrentQueue<string> reasons = [];
        var failures = new ReplayFailures();
        await using var bench = new ShellBench(shell => shell with { GiveUp = reasons.Enqueue, ReplayFailures = failures });
        var lack = new InsufficientMemoryException();
        Assert.Null(failures.Note(lack) ?? failures.Note(lack));
        await bench.StartAsync();
        await bench.StopAsync();

        // The successful start has reset the count, and other failures do not count.
        Assert.Null(failures.Note(lack) ?? failures.Note(new IOException()) ?? failures.Note(lack));
        bench.Machine.OpenFailure = lack;
        bench.Begin();

        await ShellBench.UntilAsync(() => !reasons.IsEmpty);
        Assert.Contains("run out of memory", Assert.Single(reasons));
    }

    [Fact]
    public async Task Replica_that_keeps_failing_at_an_entry_should_have_a_fault_until_it_applies_it()
    {
        await using var bench = new ShellBench();
        bench.Machine.ApplyFailure = new KeyNotFoundException("no such row");
        await bench.StartAsync();

        await AppendUntilAsync(bench, () => bench.Group.Fault is not null);
        Assert.Equal(new(ReplicaFaultKind.Damaged, "it cannot apply the log up to entry 1: no such row"), bench.Group.Fault);

        bench.Machine.ApplyFailure = null;
        await AppendUntilAsync(bench, () => bench.Group.Fault is null);
        Assert.Equal(["x"], bench.Machine.Lines);
    }

    [Fact]
    public async Task Replica_that_keeps_failing_at_an_entry_should_wait_longer_before_each_try()
    {
        var failures = new ApplyFailures();
        var time = new FakeTimeProvider();
        await using var bench = new ShellBench(settings => settings with { ApplyFailures = failures, Time = time });
        bench.Machine.ApplyFailure = new KeyNotFoundException("no such row");
        await bench.StartAsync();

        foreach (int seconds in (int[])[1, 2, 4, 8, 16, 32, 60])
        {
            await AppendUntilAsync(bench, () => failures.Pause.TotalSeconds == seconds
                && bench.Group is { ApplyFailure: not null, Status: { Phase: RaftPhase.Recovering, Reason.Length: > 0 } });
            time.Advance(failures.Pause);
        }
    }

    [Fact]
    public void Failures_of_the_drive_and_single_failures_should_be_no_fault()
    {
        var failures = new ApplyFailures();
        for (ulong index = 1; index < 10; index++)
        {
            Array.ForEach([1, 2, 3], _ => failures.Note(index, new IOException("No space left on device")));
            failures.Note(index, new KeyNotFoundException());
            Assert.Null(failures.Fault);
            failures.NoteApplied(index);
        }
    }

    private static Task AppendUntilAsync(ShellBench bench, Func<bool> holds) => ShellBench.UntilAsync(() =>
    {
        var entry = new Entry { Index = 1, Term = 2, Kind = EntryKind.EntryCommand, Data = ByteString.CopyFromUtf8("x") };
        bench.From(2, new RaftMessage { Type = MessageType.MessageAppend, Term = 2, Commit = 1, Entries = { entry } });
        return holds();
    });
}
