using Predastore.Host.Files;

namespace Predastore.Host.Standalone;

/// <summary>
/// Keeps the note and the keys of a store in each of its folders, so that any disk may be lost. A file never loses a sound
/// master key here, because nobody knows whether the disk that lacks it is the newer one.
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
            StoreFiles.Try(() =>
            {
                if (File.Exists(source) && !StoreFiles.IsLink(source) && Merged(name, source, target) is [_, ..] bytes)
                    StoreFiles.Write(target, bytes);
            });
        }
    }

    // What the target should hold. A target that cannot be read stays, because it may have a key that no other file has.
    private byte[] Merged(string name, string source, string target)
    {
        byte[] has = File.Exists(target) ? File.ReadAllBytes(target) : [], offered = File.ReadAllBytes(source);
        return name switch
        {
            StoreKeys.MasterName when !has.AsSpan().SequenceEqual(offered)
                => new MasterKeyCopies(store.All, named).Merge(has, offered),
            StoreKeys.RootName when !RootKeyCopies.IsDamaged(offered, has)
                && (has is [] || RootKeyCopies.IsDamaged(has, offered)
                    || File.GetLastWriteTimeUtc(source) > File.GetLastWriteTimeUtc(target)) => offered,
            StoreNote.FileName when StoreNote.TryDecode(has) is null && StoreNote.TryDecode(offered) is not null => offered,
            _ => has,
        };
    }

    private void Look()
    {
        // A disk that hangs must not collect threads.
        if (!_lock.TryEnter())
            return;
        try
        {
            // A home without the note is a new disk. One that lacks only a key has lost it on purpose.
            if (StoreFolders.HasDisk(store.Home) && !StoreFolders.IsSetUp(store.Home))
                Gather();
            Spread(isNew: false);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The node reports a disk that fails, or that is another store's.
        }
        finally
        {
            _lock.Exit();
        }
    }
}
