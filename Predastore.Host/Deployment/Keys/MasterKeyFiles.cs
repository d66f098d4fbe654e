using Predastore.Host.Deployment.Directories;
using Predastore.Host.Files;
using Predastore.Shards.Crypto;
using static Predastore.Host.Deployment.Keys.RawKeys;

namespace Predastore.Host.Deployment.Keys;

/// <summary>
/// Edits the master key files of a running node. Each edit replaces a file atomically and durably, and leaves files with which
/// the node starts: none is empty, and no key is in two. A refusal is a <see cref="MasterKeyException"/>.
/// </summary>
/// <param name="files">The files that the node reads.</param>
/// <param name="copies">Those in its data directories, which <see cref="RedundantKeys"/> fills.</param>
internal sealed class MasterKeyFiles(IReadOnlyList<string> files, IReadOnlyList<string> copies)
{
    /// <summary>Follows the name of a key file, and precedes the ID of the key that was moved out of it.</summary>
    public const string RetiredSuffix = ".retired-";

    /// <summary>The files outside the data directories. Another store may use them too, or they are a saved copy.</summary>
    public IEnumerable<string> External => files.Select(TargetOf).Except(copies);

    /// <summary>The IDs of all keys in the files, their copies and their spares.</summary>
    public IEnumerable<ulong> Stored => files.Union(copies).SelectMany(file => KeysIn(file))
        .Concat(copies.SelectMany(copy => KeysIn(copy, isSpare: true))).Select(IdOf).Distinct();

    /// <summary>Rewrites a file as it is, because only that reveals a file that is mounted into a container.</summary>
    public void Check(ulong current)
    {
        RequireRoom();
        string file = FileOf(current);
        Write(file, KeysIn(file));
    }

    public void Add(byte[][] keys, ulong current)
    {
        foreach (byte[] key in Except(keys, [.. files.SelectMany(file => KeysIn(file))]))
        {
            RequireRoom();
            string file = FileOf(current);
            Write(file, KeysIn(file) is [_, ..] has ? [.. has, key] : []);
        }
    }

    public void Remove(byte[][] keys)
    {
        // The node's files must be the newest, or they would take other retired keys from the copies.
        foreach (string file in copies.Except(files).Concat(files))
        {
            byte[][] has = KeysIn(file), kept = Except(has, keys);
            if (kept.Length == has.Length)
                continue;
            if (kept.Length > 0)
            {
                foreach (byte[] key in copies.Contains(TargetOf(file)) ? [] : Except(has, kept))
                    PrivateFile.Replace(TargetOf(file) + RetiredSuffix + MasterKey.NameOf(IdOf(key)), key);
                Write(file, kept);
            }
            else if (files.Contains(file))
                throw new MasterKeyException($"{file} has only old keys; move it away, and restart the node without that file");
            else
                KeyFiles.Delete(file);
        }
    }

    private static string TargetOf(string file)
    {
        string target = file;
        StoreFiles.Try(() => target = File.ResolveLinkTarget(file, returnFinalTarget: true)?.FullName ?? file);
        return target;
    }

    private static byte[][] KeysIn(string file, bool isSpare = false)
    {
        byte[]? bytes = null;
        StoreFiles.Try(() => bytes = isSpare ? StoreFiles.ReadSpare(file) : StoreFiles.Read(file));
        return Split(bytes ?? []);
    }

    private static void Write(string file, byte[][] keys)
    {
        if (keys is [])
            throw new MasterKeyException($"{file} cannot be read; check that disk");
        try
        {
            string target = TargetOf(file);
            if (new FileInfo(KeyFiles.PathOf(target)).IsReadOnly)
                throw new IOException("it is read-only");
            KeyFiles.Replace(target, Join(keys));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new MasterKeyException($"{file} cannot be rewritten ({error.Message}); make it and its directory writable, or "
                + "edit the key files yourself and use 's3d admin master-key rotate --key ID'", error);
        }
    }

    private string FileOf(ulong key) => files.FirstOrDefault(file => KeysIn(file).Select(IdOf).Contains(key))
        ?? throw new MasterKeyException($"{files[0]} lacks the current master key; put it back");

    private void RequireRoom()
    {
        if (files.Sum(file => KeysIn(file).Length) >= MasterKeys.KeysMax)
            throw new MasterKeyException($"it has {MasterKeys.KeysMax} master keys; remove a retired one from {files[0]}");
    }
}
