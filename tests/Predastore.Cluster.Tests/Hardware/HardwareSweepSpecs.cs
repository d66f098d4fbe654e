using System.Collections.Concurrent;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Sweep;
using Predastore.Testing.Disk;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Hardware;

/// <summary>Gives every kind of disk every fault of a drive, under load. The project's README lists the variables.</summary>
[Collection(Alone.Name)]
public sealed class HardwareSweepSpecs(ITestOutputHelper output) : FolderSpecs
{
    private readonly int _seed = TestVariables.Number("SWEEP_SEED", 1);
    private readonly string? _report = Environment.GetEnvironmentVariable("SWEEP_REPORT");
    private readonly ConcurrentQueue<string> _failed = new();

    private string Library => Path.Combine(Temp.Path, "baddrive.so");

    /// <summary>Each fault once, spread over all layouts and roles.</summary>
    [SkippableFact]
    public async Task Sample_of_drive_faults_should_be_survived()
    {
        List<HardwareCase> sample = [];
        foreach (var cases in (await CasesAsync()).OrderBy(test => RandomFor(test).Next()).GroupBy(test => test.Fault))
            sample.Add(cases.MinBy(test => sample.Count(other => other.Layout == test.Layout && other.Role == test.Role))!);
        await SweepAsync(sample);
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Every_drive_fault_on_every_kind_of_disk_should_be_survived()
    {
        await SweepAsync([.. (await CasesAsync()).OrderBy(test => RandomFor(test).Next())]);
    }

    private static async Task<string?> WhyNotAsync(string fileSystem)
    {
        using var folder = new TemporaryFolder();
        using var drives = new Drives(folder.Path, fileSystem, 1);
        return await drives.MountAsync();
    }

    private Random RandomFor(HardwareCase test) => SweepPlan.RandomFor(_seed, $"{test}");

    private async Task<IEnumerable<HardwareCase>> CasesAsync()
    {
        Skip.IfNot(await Drives.CompileAsync(Library), "this machine has no C compiler");
        string? why = await WhyNotAsync("ext4");
        Skip.If(why is not null, $"It needs root, loop devices, e2fsprogs and xfsprogs: {why}");
        why = await WhyNotAsync("xfs");
        if (why is not null)
            Say($"XFS is left out, because it does not mount: {why}");
        string[] fileSystems = why is null ? ["ext4", "xfs"] : ["ext4"];
        return HardwareCase.On([.. fileSystems.Where(name => TestVariables.Chooses("SWEEP_FILE_SYSTEMS", name))])
            .Where(test => TestVariables.Chooses("SWEEP_LAYOUTS", test.Layout.Name)
                && TestVariables.Chooses("SWEEP_ROLES", $"{test.Role}")
                && TestVariables.Chooses("SWEEP_FAULTS", $"{test.Fault}"));
    }

    private async Task SweepAsync(List<HardwareCase> cases)
    {
        Assert.True(cases.Count > 0, "the variables choose no case");
        var options = new ParallelOptions { MaxDegreeOfParallelism = TestVariables.Number("SWEEP_PARALLEL", 4) };
        await Parallel.ForEachAsync(cases, options, async (test, _) => await RunAsync(test));
        Assert.True(_failed.IsEmpty, $"SWEEP_SEED={_seed}: {_failed.Count} of {cases.Count} cases\n{string.Join('\n', _failed)}");
    }

    private async Task RunAsync(HardwareCase test)
    {
        Random random = RandomFor(test);
        using var store = new HardwareStore(test, Library);
        using var load = new HardwareLoad(store, random.Next());
        var round = new HardwareRound(test, store, load, random);
        try
        {
            await round.RunAsync();
            Say($"held {test}: {round.Progress}");
        }
        catch (Exception error)
        {
            string line = $"FAILED {test}: {round.Progress}: {error.Message}";
            _failed.Enqueue(line);
            Say(line);
            if (string.IsNullOrEmpty(_report))
                output.WriteLine($"{error}\n{store.Log}");
            else
                await File.WriteAllTextAsync($"{_report}.{test.ToString().Replace(' ', '-')}.log", $"{error}\n{store.Log}");
        }
    }

    private void Say(string text)
    {
        output.WriteLine(text);
        lock (_failed)
        {
            if (!string.IsNullOrEmpty(_report))
                File.AppendAllLines(_report, [text.ReplaceLineEndings(" ")]);
        }
    }
}
