using Amazon.S3;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Growing;

/// <summary>Writers with a ledger, for a store whose addresses change.</summary>
internal sealed class LedgerLoad : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    private readonly List<AmazonS3Client> _clients = [];
    private readonly ITestOutputHelper _output;
    private readonly Ledger _ledger;
    private readonly Workload _workload;

    public LedgerLoad(string ledger, ITestOutputHelper output, TimeSpan pause = default)
    {
        (_ledger, _output) = (new Ledger(ledger), output);
        var options = new WorkloadOptions(new ChaosOptions().Seed) { Writers = 2, KeysPerWriter = 100, MultipartPercent = 1 };
        _workload = new Workload(_ledger, _clients, options with { Pause = pause, ReplacesKeys = true });
        output.WriteLine($"seed {options.Seed}");
    }

    /// <summary>A load that lives as long as the hosts.</summary>
    public static LedgerLoad Of(ServerHosts hosts, ITestOutputHelper output, TimeSpan pause = default)
        => hosts.Keep(new LedgerLoad(hosts.PathOf("ledger"), output, pause));

    /// <summary>Takes the place of all clients so far.</summary>
    public void Use(params IEnumerable<AmazonS3Client> clients)
    {
        _clients.ForEach(client => client.Dispose());
        _clients.Clear();
        _clients.AddRange(clients);
    }

    /// <summary>Writes while some work runs.</summary>
    public async Task DuringAsync(Func<Task> work)
    {
        using var stop = new CancellationTokenSource();
        Task writing = _workload.RunAsync(stop.Token);
        try
        {
            await work();
        }
        finally
        {
            await stop.CancelAsync();
            await writing;
        }
    }

    /// <summary>Waits until so many more operations are acknowledged.</summary>
    public Task AckedAsync(int more)
    {
        long wanted = _workload.Acked + more;
        return Wait.UntilAsync(() => _workload.Acked >= wanted, Limit, $"{more} acknowledged writes");
    }

    /// <summary>Writes through other clients until so many operations are acknowledged.</summary>
    public Task WriteAsync(int operations, params IEnumerable<AmazonS3Client> clients)
    {
        Use(clients);
        return DuringAsync(() => AckedAsync(operations));
    }

    /// <summary>Ten more writes through a client, and a check through it.</summary>
    public async Task WriteAndCheckAsync(AmazonS3Client client, string when)
    {
        await WriteAsync(10, client);
        await CheckAsync(when);
    }

    /// <summary>Reads every key, and compares it with the ledger.</summary>
    public async Task CheckAsync(string when)
    {
        Assert.Empty(await new Checker(_ledger, _clients).RunAsync(settle: false));
        _output.WriteLine(
            $"{when}: {_ledger.Replay().Count} keys right; {_workload.Acked} acknowledged, {_workload.Unknown} unknown");
    }

    public void Dispose()
    {
        Use();
        _ledger.Dispose();
    }
}
