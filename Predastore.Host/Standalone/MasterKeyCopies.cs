using Predastore.Shards.Crypto;

namespace Predastore.Host.Standalone;

/// <summary>
/// Tells the sound master keys in the directories of a store from damaged ones. Any 32 bytes look like a key, so the spares hold
/// only keys that the running store has confirmed and still needs.
/// </summary>
/// <param name="directories">Each <c>_predastore</c>, the home first.</param>
/// <param name="named">Master key files that the operator has named. Their keys are not copied.</param>
internal sealed class MasterKeyCopies(IReadOnlyList<string> directories, IReadOnlyList<string> named)
{
    // Two random keys agree in so many bytes with a probability below 2^-68.
    private const int SameBytesMin = 12;

    private readonly byte[][] _confirmed = [.. directories.SelectMany(own => Split(StoreFiles.ReadSpare(FileIn(own)) ?? []))];

    private string HomeFile => FileIn(directories[0]);

    /// <summary>What a key file should hold: its sound keys, and those that are offered and not kept elsewhere.</summary>
    public byte[] Merge(byte[] has, byte[] offered)
        => Join(Split(has).Concat(NotElsewhere(Split(offered))).Where(key => !IsDamaged(key)));

    /// <summary>Gives the home the confirmed keys that it lacks. Returns true if it lacked one.</summary>
    public bool RepairHome()
    {
        byte[] has = StoreFiles.Read(HomeFile), lacking = Join(NotElsewhere(_confirmed).ExceptBy(Split(has).Select(Hex), Hex));
        if (lacking.Length == 0 || StoreFiles.IsLink(HomeFile))
            return false;

        // The spares lack retired keys, which older backups need. So keep a file whose keys cannot all be carried over.
        byte[][] keys = [.. Split(lacking), .. Split(has).Where(key => !IsDamaged(key))];
        if (keys.Length > MasterKeys.KeysMax
            || (Split(has) is [] && new FileInfo(HomeFile) is { Exists: true, Length: >= MasterKey.SizeBytes }))
            File.Move(HomeFile, $"{HomeFile}.damaged-{Guid.NewGuid():N}");
        StoreFiles.Write(HomeFile, Join(keys));
        return true;
    }

    /// <summary>Makes the spare of a directory hold exactly the needed keys that are not kept elsewhere.</summary>
    public void Confirm(string directory, IReadOnlySet<ulong> needed)
    {
        byte[][] inHome = Split(StoreFiles.Read(HomeFile));
        StoreFiles.WriteSpare(FileIn(directory), Join(NotElsewhere(inHome.Concat(_confirmed)).Where(IsNeeded)));

        bool IsNeeded(byte[] bytes)
        {
            using var key = new MasterKey(bytes);
            return needed.Contains(key.Id);
        }
    }

    private static string FileIn(string directory) => Path.Combine(directory, StoreKeys.MasterName);

    private static string Hex(byte[] key) => Convert.ToHexString(key);

    private static byte[][] Split(byte[] file) => file.Length == MasterKey.SizeBytes
        || (file.Length % MasterKey.SizeBytes == 0 && file.AsSpan().ContainsAnyExceptInRange((byte)'\t', (byte)'~'))
            ? [.. file.Chunk(MasterKey.SizeBytes)]
            : [];

    private static byte[] Join(IEnumerable<byte[]> keys)
        => [.. keys.DistinctBy(Hex).Take(MasterKeys.KeysMax).SelectMany(key => key)];

    private IEnumerable<byte[]> NotElsewhere(IEnumerable<byte[]> keys) => keys.ExceptBy(
        named.Append(HomeFile).Where(file => file != HomeFile || StoreFiles.IsLink(file))
            .SelectMany(file => Split(StoreFiles.Read(file))).Select(Hex),
        Hex);

    // Without a confirmed key to compare with, every key is kept.
    private bool IsDamaged(byte[] key) => !_confirmed.Any(sound => sound.AsSpan().SequenceEqual(key))
        && _confirmed.Any(sound => !key.AsSpan().ContainsAnyExcept((byte)0)
            || sound.Zip(key).Count(pair => pair.First == pair.Second) >= SameBytesMin);
}
