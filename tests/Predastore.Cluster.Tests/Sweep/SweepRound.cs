using System.Text;
using System.Text.RegularExpressions;
using Predastore.Actors.MetadataCopies;
using Predastore.Actors.Nodes;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;
using Predastore.Shards.Disk;

namespace Predastore.Cluster.Tests.Sweep;

/// <summary>Damages a copy of the image, starts the store, and checks what is promised for its layout.</summary>
internal sealed partial class SweepRound(StoreLayout store, StoreImage image, DamageCase[] cases)
{
    public static bool IsWhole(ClusterStatus status) => !ClusterHealth.IsAtLeast(status.Health, ClusterHealth.Degraded)
        && !(status.Raft.Copies < status.Raft.CopiesWanted) && status.Nodes.All(node => ReplicaRoles.Votes(node.Replica?.Role));

    /// <summary>Returns how the store got over the damage, and throws if it did not.</summary>
    public async Task<string> RunAsync()
    {
        await image.ResetAsync();
        byte[]?[] damaged = [.. cases.Select(one => one.Apply(store.Root))];
        int mayLose = store.IsRedundant ? 0 : cases.Zip(damaged, ShardsHit).Sum();
        Dictionary<string, string> before = store.IsRedundant ? [] : Irreplaceable();
        string outcome = "started";
        if (!await store.TryStartAsync())
        {
            Assert.False(store.IsRedundant, "a store with redundancy does not start");
            await store.Hosts.KillAllAsync();
            Assert.Empty(before.ExceptBy(Irreplaceable().Values, file => file.Value)
                .Where(file => !IsCompacted(file.Key, before)).Select(file => $"{file.Key} is destroyed"));
            outcome = await FollowAdviceAsync(mayLose);
            Assert.True(await store.TryStartAsync(), $"no start: {outcome}");
        }

        await RequireReadableAsync(mayLose);
        await image.PutAsync();
        if (mayLose > 0)
            return $"{outcome}, {mayLose} objects were in the damaged bytes";
        await Wait.UntilAsync(
            async () =>
            {
                long faults = await store.ScrubAsync();
                await store.WaitForAsync(IsWhole);
                return faults == 0 && (await store.Hosts.CensusAsync()).Complete;
            },
            StoreLayout.Limit, "a scrub without faults");
        foreach ((DamageCase one, byte[]? bytes) in cases.Zip(damaged))
            await Wait.UntilAsync(() => IsRepaired(one, bytes), StoreLayout.Limit, $"repair of {one}");
        await RequireReadableAsync(0);
        return outcome;
    }

    [GeneratedRegex("'s3d (recover [^']+)'")]
    private static partial Regex Advice();

    private async Task<string> FollowAdviceAsync(int mayLose)
    {
        Match advice = Advice().Match(store.Hosts.Tails);
        Assert.True(advice.Success, "the refusal names no command");
        string[] words = advice.Groups[1].Value.Split(' ');
        CommandResult result = await S3dProcess.RunAsync(words.Append("--yes"));
        Assert.True(result.ExitCode == 0 || mayLose > 0, $"{advice} ends with {result.ExitCode}: {result.Output}{result.Error}");
        return "refused, and recovered";
    }

    private async Task RequireReadableAsync(int mayLose)
    {
        List<string> errors = await image.UnreadableAsync();
        Assert.True(errors.Count <= mayLose, $"{errors.Count} are unreadable, {mayLose} may be: {errors.FirstOrDefault()}");
    }

    private int ShardsHit(DamageCase one, byte[]? damaged)
    {
        if (!one.IsSegment)
            return 0;
        string path = Path.Combine(image.Current, one.Name);
        byte[] sound = File.ReadAllBytes(path);
        return LiveExtents.Of(Path.GetDirectoryName(Path.GetDirectoryName(path))!).Count(extent => extent.File == path
            && (damaged is null || damaged.Length < extent.End
                || !sound.AsSpan((int)extent.Offset..(int)extent.End)
                    .SequenceEqual(damaged.AsSpan((int)extent.Offset..(int)extent.End))));
    }

    // Hashes by name. A refused start may move these files, and cut unused space off. RocksDB rewrites the journal when it opens.
    private Dictionary<string, string> Irreplaceable() => SweepPlan.FilesIn(store.Directories[0])
        .Where(name => name.EndsWith(".segment", StringComparison.Ordinal) || name.Contains("/metadata-copy/")
            || name.Contains("/quarantine/") || (name.Contains("/state/") && name.EndsWith(".sst", StringComparison.Ordinal)))
        .ToDictionary(
            name => name,
            name => Content.Name(File.ReadAllBytes(Path.Combine(store.Directories[0], name)).AsSpan().TrimEnd((byte)0)));

    // Some refusals need the open state, whose tables RocksDB may merge meanwhile. A new state would have only tiny tables.
    private bool IsCompacted(string name, Dictionary<string, string> before)
    {
        string disk = store.Directories[0];
        var table = new FileInfo(Path.Combine(disk, name));
        long bytes = new FileInfo(Path.Combine(image.Current, Path.GetFileName(disk), name)).Length;
        return table is { Extension: ".sst", Exists: false, Directory.Exists: true } && table.Directory.GetFiles("*.sst")
            .Any(merged => !before.ContainsKey(Path.GetRelativePath(disk, merged.FullName)) && merged.Length > bytes / 2);
    }

    private bool IsRepaired(DamageCase one, byte[]? damaged)
    {
        // Healed shards go into new segments, and the scrub has checked them. The Raft history only saves a snapshot: it is
        // checked when it is read, and expires within hours.
        if (one.HasNoData || one.IsSegment || one.Kind.Contains("/history/"))
            return true;
        string path = Path.Combine(store.Root, one.Name);
        byte[]? now = null;
        try
        {
            now = File.ReadAllBytes(path);
        }
        catch (IOException)
        {
            // Deleted, or replaced by a file with another name.
        }

        if (now is null)
            return one.Kind[(one.Kind.IndexOf('/') + 1)..].Contains('#');

        // A new database numbers its manifests from the start, so a sound CURRENT can equal the older copy.
        if (Path.GetFileName(path) == "CURRENT")
            return now is [.. var manifest, (byte)'\n'] && File.Exists($"{path}/../{Encoding.ASCII.GetString(manifest)}");

        // To delete the only root key is how an operator asks for a new one.
        bool neverChanges = Path.GetFileName(path).Split('.')[0] is "store" or "master" or "root"
            && (store.IsRedundant || one is not { Kind: "root.key", Damage: Damage.Delete });
        return neverChanges
            ? now.AsSpan().SequenceEqual(File.ReadAllBytes(Path.Combine(image.Current, one.Name)))
            : damaged is null || !now.AsSpan().SequenceEqual(damaged) || IsContinued(one);
    }

    // The log of a metadata copy is never overwritten. Entries that were cut off are written again into its next file.
    private bool IsContinued(DamageCase one)
    {
        return one.Kind.EndsWith("/metadata-copy/#/log-#", StringComparison.Ordinal)
            && one.Damage is Damage.Truncate or Damage.Older
            && CopyIn(store.Root) is { Damage: null } copy && copy.End.Index > CopyIn(image.Current).End.Index;

        MetadataCopy CopyIn(string root)
            => MetadataCopy.Open(new FileDisk(), Path.GetDirectoryName(Path.Combine(root, one.Name))!);
    }
}
