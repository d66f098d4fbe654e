using System.Text.Json;
using System.Text.Json.Serialization;
using Predastore.Shards.Disk;

namespace Predastore.Host.Files;

/// <summary>What one drive has of the <see cref="HostKey"/>: JSON in a <see cref="ChecksummedFile"/>.</summary>
/// <param name="Shares">More than one only until all drives have the newest.</param>
/// <param name="Directory">The directory for which it was written.</param>
/// <param name="Others">The other directories of the host, for commands that name only one.</param>
/// <param name="OnHost">The directory with a further share, outside the data drives; null for none.</param>
/// <param name="WasComplete">False if a drive was missing. It may never come back, and still has its share.</param>
/// <param name="MasterKeys">The IDs of the master keys that were in use when the host key was made; empty if unknown.</param>
internal sealed record ShareFile(
    KeyShare[] Shares, string Directory, string[] Others, string? OnHost, bool WasComplete, string MasterKeys)
{
    public const string Name = "key.share";

    public static string PathIn(string directory) => Path.Combine(directory, Name);

    /// <summary>Null if it is missing, damaged or unreadable.</summary>
    public static ShareFile? ReadIn(string directory)
    {
        try
        {
            return File.Exists(PathIn(directory)) && ChecksummedFile.TryDecode(File.ReadAllBytes(PathIn(directory))) is { } json
                ? JsonSerializer.Deserialize(json, ShareFileJson.Default.ShareFile)
                : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or JsonException)
        {
            return null;
        }
    }

    /// <summary>Writes it, unless the directory has it already.</summary>
    public void Write()
    {
        if (ReadIn(Directory)?.Encode().AsSpan().SequenceEqual(Encode()) == true)
            return;
        PrivateFile.CreateFolder(Directory);
        PrivateFile.Replace(PathIn(Directory), Encode());
    }

    private byte[] Encode() => ChecksummedFile.Encode(JsonSerializer.SerializeToUtf8Bytes(this, ShareFileJson.Default.ShareFile));
}

/// <summary>The JSON form of a <see cref="ShareFile"/>.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ShareFile))]
internal sealed partial class ShareFileJson : JsonSerializerContext;
