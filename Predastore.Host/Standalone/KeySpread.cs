using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Standalone;

/// <summary>
/// Keeps the note and the keys of a store in each of its folders, so that any disk may be lost. A file never loses a master key
/// here, because nobody knows whether the disk that lacks it is the newer one.
/// </summary>
/// <param name="store">The folders.</param>
/// <param name="named">Master key files that the operator has named. Their keys are not copied.</param>
internal sealed class KeySpread(StoreFolders store, IReadOnlyList<string> named)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();

    /// <summary>
    /// Master key files that the store has made, and does not use because their keys are named in another place.
    /// </summary>
    public IEnumerable<string> Leftovers => File.Exists(OwnKey)
        ? []
        : store.Others.Select(other => Path.Combine(other, StoreKeys.MasterName)).Where(File.Exists).Except(named);

    private string OwnKey => Path.Combine(store.Home, StoreKeys.MasterName);

    /// <summary>Gives the home what only other folders have.</summary>
    public void Gather()
    {
        foreach (string other in store.Others)
            Copy(other, store.Home);
    }

    /// <summary>Gives the other folders what the home has.</summary>
    /// <param name="isNew">True if the store is made now. Else only a disk that the node has accepted is surely mounted.</param>
    public void Spread(bool isNew)
    {
        foreach (string other in store.Others.Where(other => isNew || StoreFolders.HasDisk(other)))
        {
            PrivateFile.CreateFolder(other);
            Copy(store.Home, other);
        }
    }

    /// <summary>Spreads again and again, for new disks and changed keys. Null for a store with one folder.</summary>
    public ITimer? Watch(TimeProvider time)
        => store.Disks.Count == 1 ? null : time.CreateTimer(_ => Look(), null, Interval, Interval);

    private void Copy(string from, string to)
    {
        foreach (string name in (string[])[StoreKeys.MasterName, StoreKeys.RootName, StoreNote.FileName])
        {
            (string source, string target) = (Path.Combine(from, name), Path.Combine(to, name));
            try
            {
                if (File.Exists(source) && Merged(name, source, target) is { } bytes)
                    PrivateFile.Replace(target, bytes);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // The node reports a disk that fails, and the start reports a key that is missing.
            }
        }
    }

    // What the target should hold; null if it stays.
    private byte[]? Merged(string name, string source, string target)
    {
        // A link leads to a place that the operator has chosen, and the key must stay there.
        if (new FileInfo(source).LinkTarget is not null || new FileInfo(target).LinkTarget is not null)
            return null;
        byte[] has = File.Exists(target) ? File.ReadAllBytes(target) : [], offered = File.ReadAllBytes(source);
        byte[] wanted = name switch
        {
            StoreKeys.MasterName => [.. KeysIn(has).Concat(KeysIn(offered).ExceptBy(Named(), Convert.ToHexString))
                .DistinctBy(Convert.ToHexString).Take(MasterKeys.KeysMax).SelectMany(key => key)],
            StoreKeys.RootName when File.GetLastWriteTimeUtc(source) > File.GetLastWriteTimeUtc(target) => offered,
            StoreNote.FileName when StoreNote.TryRead(target) is null && StoreNote.TryRead(source) is not null => offered,
            _ => has.Length > 0 ? has : offered,
        };
        return wanted.Length == 0 || wanted.AsSpan().SequenceEqual(has) ? null : wanted;

        IEnumerable<string> Named() => named.Where(file => file != OwnKey && File.Exists(file))
            .SelectMany(file => KeysIn(File.ReadAllBytes(file))).Select(Convert.ToHexString);

        static IEnumerable<byte[]> KeysIn(byte[] file) => file.Length % MasterKey.SizeBytes == 0
            && file.AsSpan().ContainsAnyExceptInRange((byte)'\t', (byte)'~') ? file.Chunk(MasterKey.SizeBytes) : [];
    }

    private void Look()
    {
        // A disk that hangs must not collect threads.
        if (!_lock.TryEnter())
            return;
        try
        {
            // A home without the note is a new disk. One that lacks only a key has lost it on purpose.
            if (StoreFolders.HasDisk(store.Home) && !File.Exists(Path.Combine(store.Home, StoreNote.FileName)))
                Gather();
            Spread(isNew: false);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or StartupException)
        {
            // The node reports a disk that fails, or that is another store's.
        }
        finally
        {
            _lock.Exit();
        }
    }
}
