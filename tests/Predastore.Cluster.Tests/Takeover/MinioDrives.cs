using System.Diagnostics;
using System.Security.Cryptography;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Takeover;

/// <summary>Looks at and damages MinIO's files, and leaves the store beside them alone.</summary>
internal sealed class MinioDrives(ServerHosts hosts, MinioLayout layout)
{
    public const string Store = "_predastore", Reclaiming = "_reclaiming", Own = ".minio.sys";

    public IEnumerable<int> Numbers => Enumerable.Range(1, layout.Drives);

    public IEnumerable<string> All => Numbers.Select(drive => this[drive]);

    /// <summary>How full the fullest drive is.</summary>
    public double Fill
        => All.Select(drive => new DriveInfo(drive)).Max(one => 1 - ((double)one.AvailableFreeSpace / one.TotalSize));

    public string this[int drive, string path = ""]
        => Path.Join(hosts.Data(((drive - 1) / layout.DrivesPerHost) + 1), $"d{drive}", path);

    public static void FlipBit(string file, int offset)
    {
        byte[] bytes = File.ReadAllBytes(file);
        bytes[offset] ^= 1;
        File.WriteAllBytes(file, bytes);
    }

    public string[] OfHost(int host) => [.. All.Skip((host - 1) * layout.DrivesPerHost).Take(layout.DrivesPerHost)];

    /// <summary>The path, time and hash of every file and directory of MinIO.</summary>
    public List<string> Fingerprints() =>
    [
        .. from entry in All.SelectMany(EntriesOfMinio)
           from path in Directory.Exists(entry)
               ? Directory.GetFileSystemEntries(entry, "*", SearchOption.AllDirectories).Append(entry)
               : [entry]
           orderby path
           select $"{path} {File.GetLastWriteTimeUtc(path):O} "
               + (File.Exists(path) ? Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path))) : ""),
    ];

    /// <summary>The files of a bucket on all drives, whether or not its directory has been renamed.</summary>
    public List<string> FilesOf(string bucket) =>
    [
        .. from drive in Numbers
           from root in (string[])[this[drive, bucket], this[drive, $"{Reclaiming}/{bucket}"]]
           where Directory.Exists(root)
           from file in Directory.GetFiles(root, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
           select $"{drive} {Path.GetRelativePath(root, file)}",
    ];

    /// <summary>The shard file of an object with one version and one part.</summary>
    public string PartOf(int drive, string path)
        => Directory.GetFiles(this[drive, path], "part.1", SearchOption.AllDirectories).Single();

    /// <summary>Takes MinIO's files off drives. Its own directory goes first, as if the drive were unmounted.</summary>
    public void Hide(params IEnumerable<int> drives)
    {
        foreach (int drive in drives)
        {
            string aside = Directory.CreateDirectory(hosts.PathOf($"hidden{drive}")).FullName;
            foreach (string entry in EntriesOfMinio(this[drive]).OrderBy(path => !path.EndsWith(Own, StringComparison.Ordinal)))
                Directory.Move(entry, Path.Join(aside, Path.GetFileName(entry)));
        }
    }

    /// <summary>Puts hidden files back, in place of what MinIO has written to those drives meanwhile.</summary>
    public void Show(params IEnumerable<int> drives)
    {
        foreach (int drive in drives)
        {
            Array.ForEach(EntriesOfMinio(this[drive]), entry => Directory.Delete(entry, recursive: true));
            foreach (string entry in EntriesOfMinio(hosts.PathOf($"hidden{drive}"))
                .OrderBy(path => path.EndsWith(Own, StringComparison.Ordinal)))
                Directory.Move(entry, this[drive, Path.GetFileName(entry)]);
        }
    }

    /// <summary>
    /// Gives a small object many more keys, far faster than MinIO writes them. That is valid in a pool with one erasure set,
    /// because an <c>xl.meta</c> does not contain its key.
    /// </summary>
    public async Task CloneAsync(IEnumerable<int> drives, string path, string prefix, int count)
    {
        const string Script = """
            import os, sys
            source, prefix, count = sys.argv[1:]
            meta, written = open(source, "rb").read(), os.stat(source).st_mtime_ns
            for number in range(int(count)):
                os.makedirs(f"{prefix}{number:07}")
                with open(target := f"{prefix}{number:07}/xl.meta", "wb") as file:
                    file.write(meta)
                os.utime(target, ns=(written, written))
            """;
        foreach (int drive in drives)
        {
            var start = new ProcessStartInfo(
                "python3", ["-c", Script, this[drive, $"{path}/xl.meta"], this[drive, prefix], $"{count}"]);
            (await ExternalProgram.RunAsync(start, Administrator.Limit)).Require();
        }
    }

    private static string[] EntriesOfMinio(string drive)
        => [.. Directory.GetFileSystemEntries(drive).Where(path => Path.GetFileName(path) != Store)];
}
