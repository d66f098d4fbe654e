using System.Security.Cryptography;

namespace Predastore.Shards.Crypto;

/// <summary>
/// The master keys of a node: one wraps, all unwrap. The first one given wraps until <see cref="Follow"/> is told which one the cluster uses.
/// Safe from any thread until disposed.
/// </summary>
public sealed class MasterKeys : IDisposable
{
    /// <summary>Most keys at a time.</summary>
    public const int KeysMax = 8;

    private readonly Lock _lock = new();

    // Another thread may still unwrap with a key that was taken away, so it is zeroed only at the end.
    private readonly List<MasterKey> _former = [];
    private IReadOnlySet<ulong> _needed = new HashSet<ulong>();
    private volatile HeldKeys _held;

    /// <summary>Takes keys, and from then on owns them.</summary>
    /// <param name="keys">1 to <see cref="KeysMax"/> different keys.</param>
    /// <exception cref="MasterKeyException">None, too many, or the same key twice.</exception>
    public MasterKeys(params IReadOnlyList<MasterKey> keys)
    {
        if (keys.Count == 0)
            throw new MasterKeyException("No master key: specify --encryption-key-file FILE or set ENCRYPTION_KEY_FILE.");
        if (keys.Count > KeysMax) throw new MasterKeyException($"{keys.Count} master keys: specify at most {KeysMax}.");
        if (keys.DistinctBy(k => k.Id).Count() != keys.Count)
            throw new MasterKeyException("The same master key is given twice: specify each key once.");
        _held = new HeldKeys([.. keys], keys[0]);
    }

    /// <summary>Reads key files; see <see cref="MasterKeyFile.ReadAll"/> for what is refused.</summary>
    /// <exception cref="MasterKeyException">A file is refused.</exception>
    public static MasterKeys Load(params IReadOnlyList<string> paths) => Load(paths, readMissing: null);

    /// <inheritdoc cref="Load(IReadOnlyList{string})"/>
    /// <param name="paths">The files.</param>
    /// <param name="readMissing">Returns the content of a file that does not exist, if it is stored in another form.</param>
    public static MasterKeys Load(IReadOnlyList<string> paths, Func<string, byte[]?>? readMissing)
    {
        if (paths.Distinct().Count() != paths.Count)
            throw new MasterKeyException("The same master key is given twice: specify each key file once.");
        List<MasterKey> keys = [];
        try
        {
            foreach (string path in paths)
            {
                // The files that rotations save overlap with each other, and with the file of the node.
                ILookup<bool, MasterKey> byKnown =
                    MasterKeyFile.ReadAll(path, readMissing).ToLookup(key => keys.Exists(k => k.Id == key.Id));
                keys.AddRange(byKnown[false]);
                foreach (MasterKey known in byKnown[true]) known.Dispose();
            }

            return new MasterKeys(keys);
        }
        catch
        {
            keys.ForEach(k => k.Dispose());
            throw;
        }
    }

    /// <summary>The key that wraps.</summary>
    public MasterKey Current => _held.Current;

    /// <summary>Ids of the keys that the cluster needs; empty before <see cref="Follow"/>.</summary>
    public IReadOnlySet<ulong> Needed => Volatile.Read(ref _needed);

    /// <summary>All keys, in the order in which they were given.</summary>
    public IReadOnlyList<MasterKey> All => _held.Keys;

    /// <summary>
    /// Takes the keys of another set in place of these. The one that wraps stays the same.
    /// </summary>
    /// <param name="keys">The new set. It is empty afterwards, or disposed by the caller if it was refused.</param>
    /// <exception cref="MasterKeyException">A key is missing that the cluster still needs. Nothing has changed.</exception>
    public void Renew(MasterKeys keys)
    {
        lock (_lock)
        {
            HeldKeys before = _held, given = keys._held;
            if (before.Keys.FirstOrDefault(k => _needed.Contains(k.Id) && given.Keys.All(g => g.Id != k.Id)) is { } missing)
                throw new MasterKeyException($"master key {MasterKey.NameOf(missing.Id)} is missing, and the cluster still needs it");
            MasterKey[] all = [.. given.Keys.Select(g => before.Keys.FirstOrDefault(k => k.Id == g.Id) ?? g)];
            _former.AddRange(before.Keys.Except(all));
            _former.AddRange(given.Keys.Except(all));
            _held = new HeldKeys(all, all.FirstOrDefault(k => k.Id == before.Current.Id) ?? all[0])
            {
                EverHeld = [.. all.UnionBy(before.EverHeld, k => k.Id)],
            };
        }
    }

    /// <summary>Wraps with the key that the cluster uses, from now on.</summary>
    /// <param name="clusterId">The cluster.</param>
    /// <param name="fingerprint"><see cref="MasterKey.Fingerprint"/> of that key.</param>
    /// <param name="needed">Ids of all keys that something is still wrapped under.</param>
    /// <returns>False if this node does not have the key: it then goes on with the one it has.</returns>
    public bool Follow(Guid clusterId, ReadOnlySpan<byte> fingerprint, IReadOnlySet<ulong> needed)
    {
        lock (_lock)
        {
            foreach (MasterKey key in _held.Keys)
            {
                if (!key.Fingerprint(clusterId).AsSpan().SequenceEqual(fingerprint)) continue;
                _needed = new HashSet<ulong>(needed) { key.Id };
                if (key != _held.Current) _held = _held with { Current = key };
                return true;
            }

            _needed = needed;
            return false;
        }
    }

    /// <summary>
    /// The <see cref="MasterKey.Mark"/> of a text under each key, one after the other. During a rotation nodes hold other keys: texts are the
    /// same if two nodes have one mark in common.
    /// </summary>
    public byte[] Marks(ReadOnlySpan<byte> text)
    {
        MasterKey[] keys = _held.Keys;
        var marks = new List<byte>(keys.Length * MasterKey.FingerprintBytes);
        foreach (MasterKey key in keys) marks.AddRange(key.Mark(text));
        return [.. marks];
    }

    /// <summary>Encrypts some of the keys to a <see cref="RecoveryKey"/>, also those that were removed since the start.</summary>
    /// <exception cref="MasterKeyException">One of them is missing.</exception>
    public byte[] Seal(ReadOnlySpan<byte> recoveryKey, IEnumerable<string> names)
    {
        MasterKey[] keys =
        [
            .. names.Distinct().Select(name => Array.Find(_held.EverHeld, key => MasterKey.NameOf(key.Id) == name)
                ?? throw new MasterKeyException($"this node does not have master key {name}; run the backup again")),
        ];
        using SecretBytes plain = new(keys.Length * MasterKey.SizeBytes);
        foreach ((int at, MasterKey key) in keys.Index())
            key.Bytes.CopyTo(plain.Span[(at * MasterKey.SizeBytes)..]);
        return RecoveryKey.Seal(recoveryKey, plain.Span);
    }

    /// <summary>Wraps a bucket key; 49 bytes, for the bucket row.</summary>
    public byte[] WrapBucketKey(BucketKey key) => Wrap(KeyPurpose.BucketKey, key.Bytes);

    /// <summary>Unwraps a bucket key. The caller disposes it.</summary>
    /// <exception cref="KeyUnwrapException">The blob is malformed, of a master key this node has not, or damaged.</exception>
    public BucketKey UnwrapBucketKey(ReadOnlySpan<byte> blob, uint version)
    {
        byte[] bytes = Unwrap(KeyPurpose.BucketKey, blob);
        try
        {
            if (bytes.Length != BucketKey.SizeBytes)
                throw new KeyUnwrapException(KeyUnwrapFailure.Format, $"A wrapped bucket key of {bytes.Length} bytes.");
            return new BucketKey(bytes, version);
        }
        finally
        {
            CryptographicOperations.ZeroMemory(bytes);
        }
    }

    /// <summary>Wraps 1 to <see cref="KeyWrap.SecretBytesMax"/> bytes for one purpose.</summary>
    public byte[] Wrap(KeyPurpose purpose, ReadOnlySpan<byte> secret) => Current.For(purpose).Wrap(secret);

    /// <summary>
    /// Unwraps a blob of one purpose, also under a key that was removed since it was read. The caller zeroes the result.
    /// What a client presents must also pass <see cref="Holds"/>.
    /// </summary>
    /// <exception cref="KeyUnwrapException">The blob is malformed, damaged, or of another purpose or master key.</exception>
    public byte[] Unwrap(KeyPurpose purpose, ReadOnlySpan<byte> blob)
    {
        ulong id = KeyWrap.KeyIdOf(blob);
        foreach (MasterKey key in _held.EverHeld)
        {
            KeyWrap wrap = key.For(purpose);
            if (wrap.KeyId != id) continue;
            using SecretBytes secret = new(KeyWrap.SecretBytesMax);
            return secret.Span[..wrap.Unwrap(blob, secret.Span)].ToArray();
        }
        throw new KeyUnwrapException(KeyUnwrapFailure.UnknownKey,
            $"A {(purpose == KeyPurpose.BucketKey ? "bucket key" : "secret")} is wrapped under key {MasterKey.NameOf(id)}, "
            + "which this node does not have: pass its key file as a second --encryption-key-file.");
    }

    /// <summary>True if the key id of a blob belongs to that purpose, and to a master key that has not been removed.</summary>
    public bool Holds(KeyPurpose purpose, ulong keyId) => _held.Keys.Any(key => key.For(purpose).KeyId == keyId);

    /// <summary>A wrapped bucket key or secret as it is under the current key.</summary>
    /// <exception cref="KeyUnwrapException">The blob is malformed, of a master key this node has not, or damaged.</exception>
    public byte[] WrapAnew(ReadOnlySpan<byte> blob) => WrapAnew(blob, Current);

    /// <summary>The same under another key.</summary>
    /// <exception cref="KeyUnwrapException">The blob is malformed, of a master key that is not among these, or damaged.</exception>
    public byte[] WrapAnew(ReadOnlySpan<byte> blob, MasterKey under)
    {
        ulong id = KeyWrap.KeyIdOf(blob);
        KeyPurpose purpose = _held.EverHeld.Any(k => k.Id == id) ? KeyPurpose.BucketKey : KeyPurpose.StoredSecret;
        byte[] bytes = Unwrap(purpose, blob);
        try
        {
            return under.For(purpose).Wrap(bytes);
        }
        finally
        {
            CryptographicOperations.ZeroMemory(bytes);
        }
    }

    /// <summary>True if a wrapped bucket key or secret is under the current key; else it is to be wrapped anew.</summary>
    /// <exception cref="KeyUnwrapException">The blob is malformed.</exception>
    public bool IsCurrent(ReadOnlySpan<byte> blob)
    {
        ulong id = KeyWrap.KeyIdOf(blob);
        MasterKey current = Current;
        return id == current.Id || id == current.SecretsId;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_lock)
        {
            foreach (MasterKey key in _held.Keys) key.Dispose();
            _former.ForEach(key => key.Dispose());
        }
    }

    private sealed record HeldKeys(MasterKey[] Keys, MasterKey Current)
    {
        // Caches, uploads, backups and jobs still have the rows that they read before a rotation rewrapped them.
        public MasterKey[] EverHeld { get; init; } = Keys;
    }
}
