using System.Net;
using System.Text.RegularExpressions;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Formation;
using Predastore.Cluster.Tests.Growing;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;
using Predastore.Shards.Transport;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Links;

/// <summary>Faults of one host, link, direction, port or packet size. The kernel drops the packets.</summary>
[Collection(HostInterfaces.Name)]
public sealed class LinkFaultSpecs(ITestOutputHelper output)
{
    private static readonly TimeSpan Goal = TimeSpan.FromSeconds(10);

    // Long enough for a second stall: a failed disk is avoided for 10 seconds.
    private static readonly TimeSpan FaultTime = TimeSpan.FromSeconds(30);

    [SkippableFact]
    public async Task Failed_write_should_stay_failed_and_a_closed_data_port_should_stop_only_its_host()
    {
        await using BridgedHosts bridge = await BridgedHosts.MakeAsync();
        ServerHosts hosts = await FormAsync(bridge, count: 3, disks: 2, overQuic: false);
        int[] roles = await RolesAsync(hosts, 3);
        await AbandonWriteAsync(bridge, roles[1], roles[2]);

        roles = await RolesAsync(hosts, 3);
        using AmazonS3Client alone = hosts.Client(roles[0]);
        await bridge.DropAsync(LinkFault.DataPort.At(roles[0]));
        AmazonS3Exception refusal = await Assert.ThrowsAsync<AmazonS3Exception>(() => alone.PutObjectAsync(
            new() { BucketName = Workload.Bucket, Key = "alone", ContentBody = new string('x', 300_000) }));

        Assert.Equal(HttpStatusCode.ServiceUnavailable, refusal.StatusCode);
        await ObserveAsync(hosts, LinkFault.DataPort, roles, TimeSpan.Zero);
        Assert.False(await hosts.IsReadyAsync(roles[0]));
        await bridge.RepairAsync();
        await hosts.WaitReadyAsync(roles[0]);
        await hosts.StatusAsync(roles[1], status => status.BrokenLinks is null);
    }

    // The faults take turns at the first roles. With four hosts, the last one has no metadata replica.
    [SkippableTheory]
    [InlineData(3, false, new[] { 0, 1 })]
    [InlineData(3, true, new[] { 1, 0 })]
    [InlineData(4, false, new[] { 3 })]
    [InlineData(5, false, new[] { 1, 0 })]
    [InlineData(5, true, new[] { 0, 1 })]
    [Trait("Speed", "Goal")]
    [Trait("Tier", "Long")]
    public async Task Every_fault_should_cost_the_other_hosts_at_most_ten_seconds_once(int count, bool overQuic, int[] victims)
    {
        Skip.If(overQuic && !QuicSupport.IsSupported, "the native library libmsquic is not on this machine");
        await using BridgedHosts bridge = await BridgedHosts.MakeAsync();
        ServerHosts hosts = await FormAsync(bridge, count, disks: 1, overQuic);
        using var load = new LedgerLoad(hosts.PathOf("ledger"), output, TimeSpan.FromMilliseconds(200));
        load.Use(Enumerable.Range(1, count).Select(hosts.Client));
        string chosen = Environment.GetEnvironmentVariable("LINK_FAULTS") ?? "";
        List<string> misses = [];

        foreach ((int turn, LinkFault fault) in LinkFault.All.Index().Where(fault => Regex.IsMatch(fault.Item.Name, chosen)))
        {
            int[] roles = await RolesAsync(hosts, count);
            int victim = victims[turn % victims.Length];
            roles = [roles[victim], .. roles.Where(host => host != roles[victim])];
            await hosts.StatusAsync(roles[0], status => status.Transports.All(peer => peer.Kind == "quic" == overQuic));
            await load.DuringAsync(async () =>
            {
                await bridge.DropAsync(fault.At(roles[0], roles[1]));
                (TimeSpan stalled, string report) = await ObserveAsync(hosts, fault, roles, FaultTime);
                await bridge.RepairAsync();
                output.WriteLine(report = $"{fault.Name}, {(victim == 0 ? "leader" : "follower")}: {report}");
                if (stalled > SpeedGoal.Limit(Goal.TotalSeconds))
                    misses.Add(report);
            });
            await hosts.WaitReadyAsync(roles);
        }

        await hosts.SettledAsync(1, count);
        await load.CheckAsync("after all faults");
        Assert.True(misses.Count == 0, string.Join('\n', misses));
    }

    private static async Task<ServerHosts> FormAsync(BridgedHosts bridge, int count, int disks, bool overQuic)
    {
        int[] all = [.. Enumerable.Range(1, count)];
        string line = $"http://{BridgedHosts.Prefix}{{1...{count}}}{bridge.Mount}/data{(disks > 1 ? $"{{1...{disks}}}" : "")}";
        bridge.Hosts.Variables["S3D_BUCKETS"] += $",{GatewayProbes.Bucket}";

        // A host that listens on one address does not use QUIC.
        foreach (int host in all)
            await bridge.StartAsync(host, overQuic ? [line] : [line, "--address", $"{BridgedHosts.Prefix}{host}:9000"]);
        await bridge.Hosts.FormedAsync(all);
        return bridge.Hosts;
    }

    // The leader is first, and hosts without a replica are last.
    private static async Task<int[]> RolesAsync(ServerHosts hosts, int count)
    {
        ClusterStatus status = await hosts.SettledAsync(1, count);
        return [.. from node in status.Nodes orderby node.Node != status.Raft.Leader, node.Replica is null select (int)node.Node];
    }

    // The first host has the fault. Returns until when writes stalled on a host that a load balancer would use.
    private static async Task<(TimeSpan, string)> ObserveAsync(ServerHosts hosts, LinkFault fault, int[] roles, TimeSpan time)
    {
        GatewayProbes[] probes =
            [.. roles.Select(host => new GatewayProbes(hosts.Client(host), host, () => hosts.IsReadyAsync(host)))];
        bool isReady = true;
        try
        {
            await Poll.UntilAsync(
                async () => probes.Skip(1).All(other => other.WorksAfter(time))
                    && (!(isReady = await hosts.IsReadyAsync(roles[0])) || (time > TimeSpan.Zero && probes[0].WorksAfter(time))),
                time + (5 * Goal), () => $"writes despite the fault '{fault.Name}': {Stalls()}{hosts.Tails}");
            foreach (int other in roles.Skip(1))
                Assert.True(await hosts.IsReadyAsync(other), $"host {other} is not ready: '{fault.Name}' at host {roles[0]}");
            if (fault.IsDataPath)
                await hosts.StatusAsync(roles[1], status => NamesDataPort(status, (uint)roles[0]));
        }
        finally
        {
            await Task.WhenAll(probes.Select(probe => probe.DisposeAsync().AsTask()));
        }

        TimeSpan stalled = probes.Skip(1).Max(other => other.StalledUntil);
        TimeSpan misled = probes[0].FailedWhileReadyAt, worst = stalled > misled ? stalled : misled;
        return (worst, $"the others stalled until {stalled.TotalSeconds:0.0} s, host {roles[0]} ends "
            + (isReady ? $"ready and stalled until {probes[0].StalledUntil.TotalSeconds:0.0} s" : "not ready")
            + (misled > TimeSpan.Zero ? $", and was ready but failed at {misled.TotalSeconds:0.0} s" : "")
            + (probes.Any(probe => probe.StalledUntil > Goal) ? Stalls() : ""));

        string Stalls() => string.Concat(roles.Zip(probes, (host, probe) => $"\n  host {host}: {probe}"));
    }

    private static bool NamesDataPort(ClusterStatus status, uint node)
        => status is { Raft.Leader: not null, BrokenLinks: { } links }
            && !status.Warns("quorum")
            && links.All(link => link.Port == BrokenLinkStatus.Data && (link.From == node || link.To == node));

    // The gateway is cut off once it has admitted the request. Its client then leaves, and writes through another host.
    private static async Task AbandonWriteAsync(BridgedHosts bridge, int gateway, int other)
    {
        using AmazonS3Client first = bridge.Hosts.Client(gateway), second = bridge.Hosts.Client(other);
        using HttpClient http = new(
            new SocketsHttpHandler { UseProxy = false, Expect100ContinueTimeout = TimeSpan.FromMinutes(1) });
        using var patience = new CancellationTokenSource();
        var presigned = new GetPreSignedUrlRequest { BucketName = Workload.Bucket, Key = "key", Verb = HttpVerb.PUT };
        (presigned.Protocol, presigned.Expires) = (Protocol.HTTP, DateTime.UtcNow.AddHours(1));
        using var request = new HttpRequestMessage(HttpMethod.Put, await first.GetPreSignedURLAsync(presigned));
        request.Headers.ExpectContinue = true;
        request.Content = new DelayedContent("older"u8.ToArray(), async () =>
        {
            await bridge.DropAsync(LinkFault.Host.At(gateway));
            patience.CancelAfter(TimeSpan.FromSeconds(2));
        });
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => http.SendAsync(request, patience.Token));

        await second.PutObjectAsync(new() { BucketName = Workload.Bucket, Key = "key", ContentBody = "newer" });
        await bridge.RepairAsync();
        await bridge.Hosts.WaitReadyAsync(gateway);
        await bridge.Hosts.SettledAsync(gateway, nodes: 3);
        await first.PutObjectAsync(new() { BucketName = Workload.Bucket, Key = "barrier", ContentBody = "" });

        Assert.Equal("newer", await first.TextAsync(Workload.Bucket, "key"));
    }

    private sealed class DelayedContent(byte[] bytes, Func<Task> before) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await before();
            await stream.WriteAsync(bytes);
        }

        protected override bool TryComputeLength(out long length) => (length = bytes.Length) > 0;
    }
}
