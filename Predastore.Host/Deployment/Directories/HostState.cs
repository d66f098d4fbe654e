using System.Text.Json;
using System.Text.Json.Serialization;
using Predastore.Host.Client;
using Predastore.Host.Files;
using Predastore.Shards.Disk;

namespace Predastore.Host.Deployment.Directories;

/// <summary>
/// What a host remembers outside its data directories. If none of its drives is mounted, nothing in those directories tells them
/// from the ones of a new store.
/// </summary>
internal sealed class HostState(Func<string, string?> environment)
{
    private const int MountsMax = 1000;

    /// <summary>Null if the environment has no place for it. The directory that systemd names may also hold the data.</summary>
    public string? Directory { get; } = environment("STATE_DIRECTORY")?.Split(':')[0] is { } unit && Path.IsPathRooted(unit)
        ? Path.Combine(unit, ".host")
        : ServerRecord.StateDirectoryOf(environment);

    // Several machines may share a home directory. A unit's directory belongs to one, whatever its name is today.
    private string? HomeFile { get; } = ServerRecord.StateDirectoryOf(environment) is { } home
        ? Path.Combine(home, $"{Environment.MachineName}.mounts")
        : null;

    private string? MountsFile
        => Directory is null || Directory == Path.GetDirectoryName(HomeFile) ? HomeFile : Path.Combine(Directory, "mounts");

    /// <summary>Why a directory is probably the bare mount point of a drive that has held a store; null if none is.</summary>
    public string? WhyUnmounted(HostDirectories found)
    {
        Dictionary<string, FolderPlace> mounts = ReadMounts();
        return found.All.Where(one => !one.AllowsUnmounted)
            .Select(one => MountRules.WhyUnmounted(one.Path, one.Place, mounts)).FirstOrDefault(why => why is not null);
    }

    /// <summary>Records the mount points of the directories that hold the store. The server also starts if that fails.</summary>
    public void Remember(IEnumerable<FoundDirectory> directories) => StoreFiles.Try(() =>
    {
        KeyValuePair<string, FolderPlace>[] now =
            [.. directories.Where(one => one.Place is not null).Select(one => KeyValuePair.Create(one.Path, one.Place!))];
        Dictionary<string, FolderPlace> before = ReadMounts(), after = now.Concat(before).DistinctBy(one => one.Key)
            .Where(one => one.Value.MountPoint != "/").Take(MountsMax).ToDictionary();
        if (MountsFile is null || after.ToHashSet().SetEquals(before))
            return;
        PrivateFile.CreateFolder(Directory!);
        PrivateFile.Replace(MountsFile, JsonSerializer.SerializeToUtf8Bytes(after, HostStateJson.Default.Mounts));
    });

    // The same user may have started the server from a shell before.
    private Dictionary<string, FolderPlace> ReadMounts()
        => new[] { MountsFile, HomeFile }.Distinct().SelectMany(Read).DistinctBy(one => one.Key).ToDictionary();

    private static Dictionary<string, FolderPlace> Read(string? file)
    {
        try
        {
            return File.Exists(file)
                ? JsonSerializer.Deserialize(File.ReadAllBytes(file), HostStateJson.Default.Mounts) ?? []
                : [];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or JsonException)
        {
            return [];
        }
    }
}

/// <summary>The JSON form of the mount points of a <see cref="HostState"/>.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(Dictionary<string, FolderPlace>), TypeInfoPropertyName = "Mounts")]
internal sealed partial class HostStateJson : JsonSerializerContext;
