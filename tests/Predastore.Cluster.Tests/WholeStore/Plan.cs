using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Takeover;
using Predastore.Cluster.Tests.WholeStore.Model;

namespace Predastore.Cluster.Tests.WholeStore;

internal enum PeerRole { None, Standby, ReplicationTarget, MigrationSource }

/// <summary>What a store holds before the first step. See <see cref="Servers.Ballast"/>.</summary>
internal enum BallastKind { None, Settings, SettingsAndMarkers }

/// <summary>The servers of one seed. The peer is a second store, on one host.</summary>
internal sealed record Deployment(
    int Hosts, int Disks, PeerRole Peer, string FileSystem, bool HasSmallDisks, bool HasLittleMemory, string? TlsEngine,
    bool UsesHttp2, bool Upgrades)
{
    /// <summary>The release of MinIO whose drives the store takes over, or null for empty drives.</summary>
    public string? Minio { get; init; }

    public BallastKind Ballast { get; init; }

    /// <summary>True if the replicas keep no log history, and have small disks of their own.</summary>
    public bool HasMetadataDisks { get; init; }

    /// <summary>What the network adds to a round trip between two hosts.</summary>
    public int DelayMs { get; init; }

    public int DiskMiB => HasSmallDisks ? 400 : 2048;

    public IEnumerable<string> Features => new[]
    {
        Hosts > 1 ? "cluster" : "single server", Disks > 1 ? "several disks" : "one disk", FileSystem,
        Peer == PeerRole.None ? null : $"{Peer}", HasSmallDisks ? "small disks" : null, HasLittleMemory ? "little memory" : null,
        TlsEngine is null ? "HTTP" : $"TLS ({TlsEngine})", UsesHttp2 ? "HTTP/2" : null, Upgrades ? "upgraded" : null,
        Minio is null ? null : $"takeover of {Minio}", Ballast == BallastKind.None ? null : $"ballast ({Ballast})",
        HasMetadataDisks ? "metadata disks" : null, DelayMs == 0 ? null : "delay",
    }.OfType<string>();

    public static Deployment Of(Random random)
    {
        (int hosts, int disks) = random.Of(
            (1, 1), (1, 1), (1, 3), (1, 4), (1, 6), (3, 1), (3, 1), (3, 2), (3, 2), (4, 1), (5, 1));
        string? engine = random.Of(null, null, "auto", "dotnet");
        PeerRole peer = random.Chance(55) ? PeerRole.None
            : random.Of(PeerRole.Standby, PeerRole.Standby, PeerRole.ReplicationTarget, PeerRole.MigrationSource);
        return new(
            hosts, disks, peer, random.Of("ext4", "ext4", "xfs", "btrfs"), peer == PeerRole.None && random.Chance(60),
            random.Chance(25), engine, engine is not null && random.Chance(30), random.Chance(12));
    }

    /// <summary>Adds size and distance to some deployments.</summary>
    public Deployment Burdened(Random random)
    {
        Deployment chosen = this;
        if (Hosts == 1 && random.Chance(35))
        {
            // A standby would take minutes to receive the delete markers.
            bool hasStandby = random.Chance(55);
            chosen = this with
            {
                Disks = 1,
                HasSmallDisks = false,
                HasLittleMemory = random.Chance(40),
                Peer = hasStandby ? PeerRole.Standby : Peer == PeerRole.Standby ? PeerRole.None : Peer,
                Ballast = hasStandby ? BallastKind.Settings : BallastKind.SettingsAndMarkers,
            };
        }

        return chosen with
        {
            HasMetadataDisks = Hosts > 1 && random.Chance(35),
            DelayMs = (Hosts > 1 || chosen.Peer != PeerRole.None) && random.Chance(20) ? random.Next(40, 81) : 0,
        };
    }

    public override string ToString() => $"{Hosts} x {Disks} disks, {string.Join(", ", Features.Skip(2))}";
}

/// <summary>
/// A step chooses its bucket, key and sizes only when it runs, with dice of its own. So it still works without other steps.
/// </summary>
internal sealed record Step(int Number, Operation Operation);

/// <summary>What a seed does. It uses only some of the operations, because one can hide the faults of another.</summary>
internal sealed record Plan(long Seed, Deployment Deployment, IReadOnlyList<Step> Steps)
{
    /// <summary>The multiples of this are takeovers, so that even a short series of seeds has one.</summary>
    public const int TakeoverInterval = 6;

    /// <summary>When the remaining steps are left out, and the last checks begin.</summary>
    public DateTime End { get; init; } = DateTime.MaxValue;

    public static Plan Of(long seed)
    {
        Random random = Seeded.From(seed);
        var deployment = Deployment.Of(random);
        if (seed % TakeoverInterval == 0)
        {
            // The release of 2023 wants 2 GiB of free space for an upload of unknown size.
            string release = random.Of(MinioLayout.Newest, deployment.HasSmallDisks ? MinioLayout.Newest : MinioLayout.Of2023);
            deployment = deployment with { Minio = release, Upgrades = false };
        }
        else
        {
            deployment = deployment.Burdened(Seeded.From(seed, -3));
        }

        int share = random.Of(30, 50, 70), count = random.Of(80, 140, 200);
        Operation[] chosen =
        [
            .. from operation in Operations.All
               where Seeded.From([seed, .. operation.Name.Select(letter => (long)letter)]).Chance(operation.Percent ?? share)
               where operation.Fits(deployment)
               from _ in Enumerable.Range(0, operation.Weight)
               select operation,
        ];
        Operation[] early = [.. chosen.Where(operation => operation.RunsBeforeUpgrade)];
        List<Step> steps = [];
        for (int secondsLeft = 70; steps.Count < count;)
        {
            Operation next = random.Of<Operation>(deployment.Upgrades && steps.Count < count / 3 ? early : chosen);
            if (next.Seconds <= secondsLeft && (next.Seconds == 0 || steps.Count > 10))
            {
                secondsLeft -= next.Seconds;
                steps.Add(new Step(steps.Count + 1, next));
            }
        }

        return new Plan(seed, deployment, steps);
    }
}
