using System.Collections.Concurrent;
using System.Diagnostics;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Upgrades;
using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Cluster.Tests.WholeStore.Servers;
using Predastore.Cluster.Tests.WholeStore.Steps;

namespace Predastore.Cluster.Tests.WholeStore;

/// <summary>How a run ended. <paramref name="LastStep"/> is the number of the last step that began.</summary>
internal sealed record Outcome(Plan Plan, Finding? Finding, int LastStep, IReadOnlySet<string> Features, TimeSpan Time);

/// <summary>Carries out one plan on new servers.</summary>
internal sealed class Run
{
    private readonly Plan _plan;
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly ConcurrentQueue<string> _lines = [];
    private Racers? _racers;
    private int _step;

    private Run(Plan plan, Machines machines)
    {
        (_plan, Machines, Random) = (plan, machines, Seeded.From(plan.Seed, 0));
        Features = [.. Deployment.Features];
        string? program = Deployment.Upgrades ? OlderPrograms.Require(OlderPrograms.Last) : null;
        Gateway = new Gateway(
            new Site(Machines, Deployment, 1, Deployment.Hosts, Deployment.Disks, program), Machines.Connections, Log);
        if (Deployment.Peer != PeerRole.None)
            Peer = new Gateway(new Site(Machines, Deployment, Machines.HostsMax, 1, 1, program), Machines.Connections, Log);
    }

    public Deployment Deployment => _plan.Deployment;

    public Machines Machines { get; }

    public StoreModel Model { get; } = new();

    /// <summary>The site that serves the clients.</summary>
    public Gateway Gateway { get; private set; }

    public Gateway? Peer { get; private set; }

    public Site Site => Gateway.Site;

    public Observer Observer => new(Gateway, Model);

    /// <summary>MinIO's files, from the start of a takeover until they are all converted.</summary>
    public MinioFiles? Minio { get; set; }

    /// <summary>The dice of the running step.</summary>
    public Random Random { get; private set; }

    /// <summary>What has really been used.</summary>
    public HashSet<string> Features { get; }

    /// <summary>Lets each stalled client finish, and checks its response.</summary>
    public Queue<Func<Task>> Stalled { get; } = [];

    /// <summary>Runs a plan, and saves its requests and the logs of the servers in a directory.</summary>
    public static async Task<Outcome> ExecuteAsync(Plan plan, string directory)
    {
        var run = new Run(plan, await Machines.MakeAsync(plan.Deployment));
        run.Log("== the servers start");
        Finding? finding = await FindAsync(run.PlayAsync);
        run.Log("== the end");
        run.Save(directory, finding);
        await FindAsync(() => run._racers?.StopAsync() ?? Task.CompletedTask);
        await FindAsync(run.Site.Trouble.EndFaultAsync);
        await FindAsync(() => run.Machines.DisposeAsync().AsTask());
        return new Outcome(plan, finding, run._step, run.Features, run._clock.Elapsed);
    }

    public void Log(string text) => _lines.Enqueue($"{DateTime.UtcNow:HH:mm:ss.fff} {text}");

    /// <summary>Any bucket, or any that meets a condition.</summary>
    public Bucket? AnyBucket(Func<Bucket, bool>? condition = null) => Random.Any(Model.Buckets.Where(condition ?? (_ => true)));

    /// <summary>Any version that is no delete marker. Most are current.</summary>
    public (Bucket Bucket, string Key, ObjectVersion Version)? AnyVersion(Func<Bucket, ObjectVersion, bool>? condition = null)
    {
        bool isCurrent = Random.Chance(65);
        return Random.Any(
            from bucket in Model.Buckets
            from key in bucket.Keys
            from version in isCurrent ? key.Value.Take(1) : key.Value
            where version.Name is not null && condition?.Invoke(bucket, version) != false
            select ((Bucket, string, ObjectVersion)?)(bucket, key.Key, version));
    }

    /// <summary>Waits until no client has a request open, for a step after which old requests mean nothing.</summary>
    public async Task QuiesceAsync()
    {
        while (Stalled.TryDequeue(out Func<Task>? finish))
            await finish();
        await (_racers?.JudgeAsync() ?? Task.CompletedTask);
        _racers = null;
    }

    public void SwapSites() => (Gateway, Peer) = (Peer!, Gateway);

    public async Task VerifyAsync()
    {
        if (await Observer.DifferenceAsync(Model.Buckets) is { } difference)
            throw new Finding("the store differs from the model", difference);
    }

    private static async Task<Finding?> FindAsync(Func<Task> work)
    {
        try
        {
            await work();
            return null;
        }
        catch (Exception error)
        {
            return error as Finding ?? new Finding(error.GetType().Name, $"{error}");
        }
    }

    private async Task PlayAsync()
    {
        await SetUpAsync();
        foreach (Step step in _plan.Steps.TakeWhile(_ => DateTime.UtcNow < _plan.End))
        {
            (_step, Random) = (step.Number, Seeded.From(_plan.Seed, step.Number));
            Log($"== {step.Number}: {step.Operation.Name}");
            _racers ??= new Racers(Gateway, Model.NewName("race"), _plan.Seed + step.Number);
            if (!step.Operation.RunsBeforeUpgrade)
                await GrowthSteps.FinishUpgradeAsync(this);
            if (step.Operation.NeedsHealth)
                await Gateway.HealAsync();
            if (await step.Operation.RunAsync(this))
                Features.Add(step.Operation.Name);
            await (_racers?.CheckAsync() ?? Task.CompletedTask);
            RequireCleanLogs();
        }

        Random = Seeded.From(_plan.Seed, -2);
        await Ending.CheckAsync(this);
        RequireCleanLogs();
    }

    private async Task SetUpAsync()
    {
        await Machines.SetUpAsync();
        if (Deployment.Minio is not null)
            await MinioWrites.FillDrivesAsync(this);
        if (Deployment.Ballast != BallastKind.None)
            await Ballast.CopyAsync(this);
        await Task.WhenAll(new[] { Gateway, Peer }.OfType<Gateway>().Select(async gateway =>
        {
            foreach (Member host in gateway.Site.Hosts)
                await gateway.Site.StartAsync(host);
            if (gateway.Site.ImportsMinio)
                await TakeoverSteps.BeginAsync(this);
            await gateway.HealAsync();
            await gateway.AwaitFeatureLevelAsync();
            await gateway.AdminAsync("public-access set --acls honour");
            await gateway.CommandAsync(
                "admin", "master-key", "confirm-saved", "--file", await BackupSteps.SaveKeyAsync(this, gateway));
        }));
        await BucketSteps.CreateScratchAsync(this, Racers.Bucket);
        await Gateway.MustAsync(Health.ProbeUpload("probe"));
        if (Deployment.Minio is null)
            await BucketSteps.CreateAsync(this, new Bucket("first"));
        await BucketSteps.CreateAsync(this);
        await PeerSteps.ConnectAsync(this);
    }

    private void RequireCleanLogs()
    {
        Site.RequireRunning();
        Peer?.Site.RequireRunning();
        Machines.Hosts.Logs.AssertClean();
    }

    private void Save(string directory, Finding? finding)
    {
        Directory.CreateDirectory(directory);
        File.WriteAllLines(Path.Combine(directory, "steps.txt"), [$"{Deployment}", .. _lines, $"{finding?.Message}"]);
        foreach (int host in Enumerable.Range(1, Machines.HostsMax))
        {
            if (Machines.Hosts.LogOf(host) is { Length: > 0 } log)
                File.WriteAllText(Path.Combine(directory, $"host-{host}.log"), log);
        }
    }
}
