using System.Security.Cryptography;
using System.Text;
using Konscious.Security.Cryptography;
using Predastore.Actors.Backups.Repositories;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Features.Backups;
using Predastore.Shards;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Restores;

/// <summary>
/// The passphrase that opens the master keys in a backup. Its <see cref="RecoveryKey"/> comes from Argon2id with the second set
/// of parameters that RFC 9106 recommends. Those belong to the format, and must never change. Not thread-safe.
/// </summary>
internal sealed class RecoveryPassphrase(string text)
{
    /// <summary>Whoever has a backup can try guesses without limit.</summary>
    public const int CharsMin = 16;

    private const int FileBytesMax = 4096, Passes = 3, MemoryKiB = 64 << 10, Lanes = 4;

    private readonly Dictionary<string, byte[]> _secrets = [];

    /// <summary>Reads a file or a pipe. Blanks and line ends around the passphrase do not count.</summary>
    /// <exception cref="StartupException">It is not one line of text.</exception>
    public static RecoveryPassphrase Read(string file)
    {
        using FileStream stream = File.OpenRead(file);
        byte[] bytes = new byte[FileBytesMax + 1];
        int length = stream.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        try
        {
            return length <= FileBytesMax && TextFile.Decode(bytes.AsSpan(0, length)).Trim() is [_, ..] line
                && !line.Contains('\n', StringComparison.Ordinal)
                ? new RecoveryPassphrase(line)
                : throw Usage($"{file} must hold the passphrase as one line of at most {FileBytesMax} bytes");
        }
        catch (TextFileException error)
        {
            throw Usage($"{file} holds no passphrase: {error.Message}");
        }
    }

    /// <exception cref="StartupException">The passphrase is too short.</exception>
    public byte[] NewRecoveryKey()
    {
        if (text.EnumerateRunes().Count() < CharsMin)
            throw Usage($"the passphrase needs at least {CharsMin} characters; use six random words, or a password manager");
        byte[] salt = RandomNumberGenerator.GetBytes(RecoveryKey.SaltBytes);
        return RecoveryKey.Of(salt, SecretOf(salt));
    }

    /// <summary>The keys of a full backup, or those of a snapshot, as a key file has them.</summary>
    /// <exception cref="StartupException">The passphrase does not open them.</exception>
    public async Task<byte[]> KeysAsync(IRepositoryFiles files, string? at, CancellationToken cancel)
    {
        if (await RestoreSource.IsRepositoryAsync(files, cancel))
        {
            Repository repository = await Repository.OpenAsync(files, cancel);
            return RawKeys.Join(await KeysAsync(repository, await repository.FindAsync(at, cancel), cancel));
        }

        byte[]? sealedKeys = (await BackupNote.ReadAsync(files, cancel)).SealedKeys;
        if (at is not null)
            throw Usage($"{files.Name} is a full backup and has no snapshots; remove --at");
        return Open(sealedKeys) is [_, ..] keys ? RawKeys.Join(keys) : throw Refusal(files.Name, sealedKeys is not null);
    }

    /// <summary>
    /// The keys of a snapshot, and those of the newest one, which recovered metadata may need. Any snapshot with the same
    /// key will do, so a new passphrase also opens the backups from before it was set.
    /// </summary>
    /// <exception cref="StartupException">The passphrase does not open them.</exception>
    public async Task<byte[][]> KeysAsync(Repository repository, SnapshotManifest wanted, CancellationToken cancel)
    {
        Dictionary<string, byte[]> keys = [];
        List<string> names = await repository.NamesAsync(cancel);
        bool hasAny = false;
        Take(wanted);
        foreach (string name in Enumerable.Reverse(names))
        {
            try
            {
                SnapshotManifest other = await repository.ManifestAsync(name, cancel);
                if (name == names[^1] || other.MasterKeys.Intersect(wanted.MasterKeys).Except(keys.Keys).Any())
                    Take(other);
            }
            catch (InvalidDataException)
            {
                // Another snapshot may have the key too.
            }

            if (wanted.MasterKeys.All(keys.ContainsKey))
                return [.. wanted.MasterKeys.Union(keys.Keys).Take(MasterKeys.KeysMax).Select(id => keys[id])];
        }

        throw Refusal($"snapshot {wanted.Number} of {repository.Name}", hasAny);

        void Take(SnapshotManifest manifest)
        {
            hasAny |= !manifest.SealedKeys.IsEmpty;
            foreach (byte[] key in Open(manifest.SealedKeys.Span))
                keys[RawKeys.NameOf(key)] = key;
        }
    }

    /// <summary>Empty if this is not their passphrase.</summary>
    public byte[][] Open(ReadOnlySpan<byte> sealedKeys)
        => RecoveryKey.SaltOf(sealedKeys) is { } salt && RecoveryKey.Open(sealedKeys, SecretOf(salt)) is { } keys
            ? RawKeys.Split(keys) : [];

    private static StartupException Usage(string message) => new(message, ExitCode.Usage);

    private static StartupException Refusal(string backup, bool hasAny) => Usage(hasAny
        ? $"this passphrase does not open {backup}; give the passphrase of its time, or its key with --encryption-key-file"
        : $"{backup} was made without a recovery passphrase; give its master key with --encryption-key-file");

    private byte[] SecretOf(byte[] salt)
    {
        if (_secrets.TryGetValue(Convert.ToHexString(salt), out byte[]? known))
            return known;
        using var argon = new Argon2id(Encoding.UTF8.GetBytes(text))
        {
            Salt = salt,
            Iterations = Passes,
            MemorySize = MemoryKiB,
            DegreeOfParallelism = Lanes,
        };
        return _secrets[Convert.ToHexString(salt)] = argon.GetBytes(RecoveryKey.ScalarBytes);
    }
}
