using System.Text.Json;
using Google.Protobuf;
using Predastore.Actors.Migration;
using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Tests.Minio.Volume;

/// <summary>A temporary directory for drives, and for the files beside them that nothing may touch.</summary>
internal sealed class ScratchDrives : IDisposable
{
    public static readonly Guid Deployment = XlFile.IdOf(0xde);

    private readonly string _root = Directory.CreateTempSubdirectory("minio-drives").FullName;

    public string this[string path] => Path.Join(_root, path);

    public static byte[] Format(string drive, string[][] sets, Guid? deployment = null, string method = "SIPMOD+PARITY")
        => JsonSerializer.SerializeToUtf8Bytes(
            new { format = "xl", id = deployment ?? Deployment, xl = new { @this = drive, sets, distributionAlgo = method } });

    public static DriveState State(string path, byte[] format) => new() { Path = path, Format = ByteString.CopyFrom(format) };

    /// <summary>The only drive of a MinIO. Its directory has the name of its ID.</summary>
    public MinioDrive Drive(string id = "drive")
    {
        Write($"{id}/.minio.sys/format.json", Format(id, [[id]]));
        Directory.CreateDirectory(this[$"{id}/.minio.sys/tmp"]);
        return new MinioDrive(this[id]);
    }

    public DriveCalls Calls(params IEnumerable<string> drives)
    {
        IDriveHost[] hosts = [new LocalDrives([.. drives.Select(drive => this[drive])])];
        return new DriveCalls(() => hosts, null, TimeProvider.System);
    }

    public FileInfo Write(string path, ReadOnlySpan<byte> bytes = default)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(this[path])!);
        File.WriteAllBytes(this[path], bytes);
        return new FileInfo(this[path]);
    }

    public void Link(string path, string target)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(this[path])!);
        File.CreateSymbolicLink(this[path], this[target]);
    }

    /// <summary>The files, links and empty directories below a directory. The latter end in a slash.</summary>
    public string[] Tree(string path = "") => [.. Leaves(new DirectoryInfo(this[path]), "").Order(StringComparer.Ordinal)];

    public void Dispose() => Directory.Delete(_root, recursive: true);

    private static IEnumerable<string> Leaves(DirectoryInfo directory, string prefix)
        => directory.GetFileSystemInfos().SelectMany(entry => entry is DirectoryInfo { LinkTarget: null } child
            ? Leaves(child, $"{prefix}{child.Name}/").DefaultIfEmpty($"{prefix}{child.Name}/")
            : [prefix + entry.Name]);
}
