using System.Collections.Concurrent;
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
}
