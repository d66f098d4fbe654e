using Predastore.Actors.Nodes;
using Xunit;

namespace Predastore.Actors.Tests.Damage;

/// <summary>The disk of a replica returns errors, and recovers. The hardware sweep does this with real file systems.</summary>
[Trait("Tier", "Full")]
public sealed class ReplicaDiskSpecs
{
    [Fact]
    public async Task Leader_on_a_failing_disk_should_hand_over_and_return_after_a_remount()
    {
        await using var nodes = new ReplicaNodes(3);
        await nodes.StartAsync();
        ClusterNode failing = nodes[(int)nodes[1].Replica!.Leader!];
        string directory = nodes[$"db-{failing.Node}"];
        nodes.Disk.Fault = call => call.Path.StartsWith(directory, StringComparison.Ordinal) ? new IOException("EIO") : null;
        await nodes.UntilAsync("the status", () => failing.Reports.Own().Replica.Role == ReplicaRoles.Recovering);
        Assert.Contains("its disk is failing (EIO)", failing.Reports.Own().Replica.Reason, StringComparison.Ordinal);

        Directory.Move(directory, directory + ".away");
        nodes.Disk.Fault = null;
        await nodes.WriteAsync();
        await nodes.UntilAsync("the advice", () => failing.Reports.Own().Replica.Reason.Contains("mount the disk again"));
        await nodes.UntilAsync("a node that serves", () => failing.IsReady);
        Assert.Single((await failing.Store.QueryAsync(new() { ListBuckets = new() }, default)).Buckets);

        Directory.Move(directory + ".away", directory);
        await nodes.RequireAllAsync();
    }

    [SkippableFact]
    public async Task Read_error_should_not_discard_the_only_state()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "it needs a file that returns EIO");
        await using var nodes = new ReplicaNodes(1);
        await nodes.FillAsync();
        nodes.HideCopiesOnDisks();
        string file = nodes["db-1/state/state-0/CURRENT"];
        File.Move(file, nodes["intact"]);

        // Address 0 is never mapped, so reading it fails with EIO.
        File.CreateSymbolicLink(file, "/proc/self/mem");
        await nodes[1].Scrubs.BeginAsync([], default);
        await nodes.UntilAsync("the error", () => nodes.HasLogged("Input/output error"));
        Assert.True(nodes.HasLogged("the metadata could not be verified"));

        File.Move(nodes["intact"], file, overwrite: true);
        await nodes.ScrubAsync();
        await nodes.RequireAllAsync();
        Assert.False(Directory.Exists(nodes["db-1/quarantine"]));
    }
}
