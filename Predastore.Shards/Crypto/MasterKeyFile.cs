using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;
using Predastore.Shards.Disk;

namespace Predastore.Shards.Crypto;

/// <summary>
/// The master key file: exactly 32 raw bytes, that only its owner may read (mode 0600 or 0400; <see cref="KeyFileRights"/>). There is no
/// override: a key that others have read protects nothing, and text in place of raw bytes has less entropy than it seems. While a cluster
/// changes its key, the file may hold several, one after the other. Only a file system without modes is exempt.
/// </summary>
public static class MasterKeyFile
{
    /// <summary>Reads a file of one key. Symbolic links are followed; the rules hold for what they point at.</summary>
    /// <exception cref="MasterKeyException">
    /// The file is missing, no regular file, cannot be read, has another length than 32, or is open to group or others.
    /// </exception>
    public static MasterKey Read(string path) => Read(path, 1, null)[0];

    /// <summary>As <see cref="Read(string)"/>, also for a file of several keys.</summary>
    /// <exception cref="MasterKeyException">As there.</exception>
    public static IReadOnlyList<MasterKey> ReadAll(string path, Func<string, byte[]?>? readMissing = null)
        => Read(path, MasterKeys.KeysMax, readMissing);

    private static MasterKey[] Read(string path, int keysMax, Func<string, byte[]?>? readMissing)
    {
        if (string.IsNullOrWhiteSpace(path)) throw new MasterKeyException("The master key file has an empty name.");
        try
        {
            if (Directory.Exists(path))
                throw new MasterKeyException(
                    $"Master key {path} is a directory: specify a file of {MasterKey.SizeBytes} raw bytes.");
            if (!File.Exists(path) && readMissing?.Invoke(path) is { } content)
            {
                CheckLength(path, content.Length, keysMax);
                return [.. content.Chunk(MasterKey.SizeBytes).Select(key => new MasterKey(key))];
            }

            if (!File.Exists(path))
                throw new MasterKeyException($"Master key file {path} does not exist.") { LacksKey = true };
            // Check this before opening, because a pipe would block and has no length.
            CheckLength(path, new FileInfo(File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path).Length, keysMax);

            using SafeFileHandle file = File.OpenHandle(path);
            if (!KeyFileRights.IsPrivate(file, out string mode) && !UnixModes.AreIgnoredFor(path))
                throw new MasterKeyException($"Master key file {path} is accessible to group or others (mode {mode}): "
                    + $"run 'chmod 600 {path}', and replace the key if others may have read it.");
            int length = CheckLength(path, RandomAccess.GetLength(file), keysMax);
            using SecretBytes bytes = new(length);
            int read = 0;
            while (read < length)
            {
                int n = RandomAccess.Read(file, bytes.Span[read..], read);
                if (n == 0) throw WrongLength(path, read);
                read += n;
            }

            // Keys in hex or base64 may be as long as several raw ones. Random bytes are never all text.
            if (length > MasterKey.SizeBytes && !bytes.Span.ContainsAnyExceptInRange((byte)'\t', (byte)'~')) throw WrongLength(path, length);
            var keys = new MasterKey[length / MasterKey.SizeBytes];
            for (int i = 0; i < keys.Length; i++)
                keys[i] = new MasterKey(bytes.Span.Slice(i * MasterKey.SizeBytes, MasterKey.SizeBytes));
            return keys;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            throw new MasterKeyException($"Master key file {path} cannot be read by this user: {OneLine(e.Message)}", e);
        }
    }

    /// <summary>Writes a new random key with mode 0600 and makes it durable. An existing file is never overwritten.</summary>
    /// <exception cref="MasterKeyException">The file exists or cannot be written.</exception>
    public static void Create(string path)
    {
        if (Path.Exists(path))
            throw new MasterKeyException($"Master key file {path} exists: s3d does not overwrite it, because data may depend on it.");
        try
        {
            using SecretBytes bytes = SecretBytes.Random(MasterKey.SizeBytes);
            using (FileStream file = OwnerOnlyFile.Create(path))
            {
                file.Write(bytes.Span);
                file.Flush(flushToDisk: true);
            }

            // Sync the name of the file as well. If a power loss removed the key, nobody could read the data sealed under it.
            new FileDisk().SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new MasterKeyException($"Master key file {path} cannot be written: {OneLine(e.Message)}", e);
        }
    }

    private static int CheckLength(string path, long length, int keysMax)
        => length > 0 && length % MasterKey.SizeBytes == 0 && length <= keysMax * MasterKey.SizeBytes ? (int)length : throw WrongLength(path, length);

    private static MasterKeyException WrongLength(string path, long length)
        => new($"Master key file {path} has {length} bytes: it must be a regular file of exactly {MasterKey.SizeBytes} raw "
            + $"bytes, not hex or base64 text{Hint(path, length)}.")
        { LacksKey = Hint(path, length) == "" };

    // Whoever has the right key in the wrong form must not be led to make a new one.
    private static string Hint(string path, long length) => length switch
    {
        MasterKey.SizeBytes + 1 => ". An editor may have added a newline: copy the file again, without opening it",
        64 or 65 or 66 => $". If it is the key in hex, write the raw bytes: xxd -r -p {path} > NEWFILE",
        44 or 45 or 46 => $". If it is the key in base64, write the raw bytes: base64 -d {path} > NEWFILE",
        _ => "",
    };

    private static string OneLine(string text) => text.ReplaceLineEndings(" ");
}
