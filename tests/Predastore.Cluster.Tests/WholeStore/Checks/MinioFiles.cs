using System.IO.Hashing;
using Predastore.Cluster.Tests.Hardware;
using Predastore.Cluster.Tests.Takeover;

namespace Predastore.Cluster.Tests.WholeStore.Checks;

/// <summary>What MinIO has left on the drives, in one erasure set. Only a consent allows the store to change any of it.</summary>
internal sealed class MinioFiles
{
    private readonly Drives _drives;
    private readonly int[] _numbers;
    private readonly Dictionary<(int Drive, string Directory), string[]> _entries = [];

    /// <summary>Records the files of a MinIO that has stopped.</summary>
    public MinioFiles(Drives drives, int[] numbers, string[] buckets)
    {
        (_drives, _numbers) = (drives, numbers);
        foreach (int drive in numbers)
        {
            foreach (string directory in buckets.Append(MinioDrives.Own))
                _entries[(drive, directory)] = EntriesOf(drive, directory);
        }

        // The faults would otherwise go beyond MinIO's parity.
        Assert.All(buckets, bucket => Assert.Single(numbers.Select(drive => _entries[(drive, bucket)].Length).Distinct()));
    }

    /// <summary>The buckets for which a consent has ever been sent.</summary>
    public HashSet<string> Consented { get; } = [];

    /// <summary>The drives that were replaced with empty ones, in that order.</summary>
    public List<int> Lost { get; } = [];

    /// <summary>The drives that still have MinIO's files.</summary>
    public IEnumerable<int> Left => _numbers.Except(Lost);

    // MinIO's default for the size of the set.
    private int Parity => _numbers.Length / 2;

    public void Lose(int drive) => Lost.AddRange(Left.Intersect([drive]).ToArray());

    /// <summary>True if the objects can still be read while these drives fail too.</summary>
    public bool Survives(IEnumerable<int> failing) => Left.Except(failing).Count() >= _numbers.Length - Parity;

    /// <summary>Compares MinIO's own files, and those of the buckets without a consent.</summary>
    /// <param name="failing">A drive that may be unreadable now.</param>
    public void RequireUnchanged(int? failing = null)
    {
        foreach (((int drive, string directory), string[] before) in _entries)
        {
            if (drive == failing || Lost.Contains(drive) || Consented.Contains(directory))
                continue;
            string[] now = EntriesOf(drive, directory);
            Finding.Unless(now.SequenceEqual(before), "MinIO's files changed without a consent", ()
                => $"drive {drive} lacks [{string.Join(", ", before.Except(now))}], "
                    + $"and has [{string.Join(", ", now.Except(before))}]");
        }
    }

    /// <summary>The manual lets the operator remove the empty directories that remain.</summary>
    public void RequireGone(string bucket)
    {
        foreach (int drive in Left)
        {
            string root = _drives.Reach(drive), renamed = Path.Combine(root, MinioDrives.Reclaiming, bucket);
            string[] left = Directory.Exists(Path.Combine(root, bucket)) ? [bucket]
                : [.. EntriesOf(drive, Path.GetRelativePath(root, renamed)).Where(entry => !entry.EndsWith('/'))];
            Finding.Unless(
                left is [], "MinIO's files outlast the conversion", () => $"drive {drive} has {string.Join(", ", left)}");
        }
    }

    private string[] EntriesOf(int drive, string directory)
    {
        string root = _drives.Reach(drive);
        var top = new DirectoryInfo(Path.Combine(root, directory));
        return !top.Exists ? [] :
        [
            .. from entry in top.GetFileSystemInfos("*", SearchOption.AllDirectories).Append(top)
               let hash = entry is FileInfo ? $"{XxHash3.HashToUInt64(File.ReadAllBytes(entry.FullName)):x}" : "/"
               orderby entry.FullName
               select $"{Path.GetRelativePath(root, entry.FullName)} {entry.LastWriteTimeUtc:O} {hash}",
        ];
    }
}
