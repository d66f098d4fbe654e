using System.CommandLine;
using Predastore.Actors.Backups.Repositories;
using Predastore.Host.Client;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Restores;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Backups;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Commands;

/// <summary>The flags that give a command the master keys of a snapshot: key files, the recovery passphrase, or both.</summary>
internal sealed class SnapshotKeyOptions(CommandContext context, string description)
{
    /// <summary>The description for a command that restores objects into a running cluster.</summary>
    public const string AfterRotation = "For a snapshot from before a rotation of the master key: a file with the old key and "
        + "the current one, as the rotation saved it. Repeat it for several files. The keys are not sent.";

    public Option<string[]> Files { get; } = new("--encryption-key-file") { Description = description, HelpName = "FILE" };

    public PassphraseOption Passphrase { get; } = new();

    public bool AreGiven(ParseResult result) => result.GetValue(Files) is [_, ..] || result.GetValue(Passphrase) is not null;

    /// <summary>Null without the flags. The caller disposes them.</summary>
    /// <param name="result">The command line.</param>
    /// <param name="repository">Has the snapshot.</param>
    /// <param name="snapshot">Its name.</param>
    /// <param name="cluster">A running store whose current key is needed too, or null. No backup may have that key yet.</param>
    /// <param name="cancel">Cancels the reads.</param>
    public async Task<MasterKeys?> LoadAsync(
        ParseResult result, Repository repository, string snapshot, StatusTarget? cluster, CancellationToken cancel)
    {
        string[] files = result.GetValue(Files) ?? [];
        MasterKeys? saved = files is [] ? null : SavedKeyFiles.Load(files);
        if (result.GetValue(Passphrase) is null)
            return saved;
        saved?.Dispose();
        RecoveryPassphrase passphrase = Passphrase.Read(result)!;
        byte[][] keys = await passphrase.KeysAsync(repository, await repository.ManifestAsync(snapshot, cancel), cancel);
        if (cluster is not null)
        {
            using var session = new AdminSession(cluster, context.Time, AdminClient.ActionTimeout);
            keys = [.. keys, .. passphrase.Open(await session.AskAsync(BackupActions.SealedKeys, new SealRequest([]), cancel))];
        }

        return new MasterKeys(
            [.. keys.Concat(RawKeys.Split(MemberKeys.Read(files))).DistinctBy(RawKeys.Hex).Select(key => new MasterKey(key))]);
    }
}
