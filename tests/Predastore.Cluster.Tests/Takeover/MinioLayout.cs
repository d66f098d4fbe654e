namespace Predastore.Cluster.Tests.Takeover;

/// <summary>The hosts and drives of a MinIO. Drives are numbered from 1 through all hosts.</summary>
internal sealed record MinioLayout(int Hosts = 1, int DrivesPerHost = 4)
{
    /// <summary>The names of MinIO's releases in <c>scripts/clients.sh</c>.</summary>
    public const string Newest = "minio", Of2023 = "minio-2023";

    public static readonly MinioLayout FourHosts = new(Hosts: 4);

    /// <summary>A pool with two erasure sets of four drives, and a pool with one.</summary>
    public static readonly MinioLayout TwoPools = new(DrivesPerHost: 12) { SecondPool = 4 };

    public string Release { get; init; } = Newest;

    /// <summary>How many of the drives of a single host are a second pool.</summary>
    public int SecondPool { get; init; }

    /// <summary>For a single host.</summary>
    public bool HasTls { get; init; }

    /// <summary>Makes each drive a file system of its own. With 0 they are directories.</summary>
    public int DriveMiB { get; init; }

    public int Drives => Hosts * DrivesPerHost;
}
