using System.CommandLine;
using System.Globalization;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Restores;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Http.Admin.SharedSettings;
using Predastore.Shards.Crypto;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin master-key</c>: the keys that everything is encrypted under, and the change to a new one.</summary>
internal static class MasterKeyCommands
{
    public static Command Create(CommandContext context) => new("master-key", "List, save and rotate the master keys.")
    {
        context.Verb(MasterKeyActions.List, Show),
        Use().Create(context).WithAlias("use"),
        new KeyExport().Verb.Create(context),
        ConfirmSaved().Create(context),
        Passphrase(context).Create(context),
    };

    private static AdminVerb<MasterKeyRequest, MasterKeyList> Use()
    {
        Option<string?> save = new("--save-to")
        {
            Description = "Create a new key, and first save it with the old one in this new file, outside the cluster. "
                + "The same file continues an interrupted rotation.",
            HelpName = "FILE",
        };
        Option<bool> keep = new("--keep-old-key")
        {
            Description = "Leave the old key on the hosts, so that temporary credentials from before the rotation stay valid.",
        };
        Option<double> timeout = new("--timeout")
        {
            Description = "How many seconds to wait for each step.",
            HelpName = "SECONDS",
            DefaultValueFactory = _ => 600,
            CustomParser = DurationOption.Seconds<double>,
        };
        Option<string?> key = new("--key")
        {
            Description = "Instead of --save-to: only switch to a key that you have added to all key files yourself.",
            HelpName = "ID",
        };
        var proof = new HostProofOptions();
        Option[] whole = [save, proof.Directory, proof.KeyFiles, keep, timeout];
        return new(MasterKeyActions.Use)
        {
            Verb = "rotate",
            Description = "Replace the master key on all hosts. The cluster rewraps all its secrets without downtime.",
            Options = [.. whole, key],
            Read = result => result.GetValue(key) switch
            {
                null when result.GetValue(save) is [_, ..] => new MasterKeyRequest(),
                { } id when !whole.Any(option => result.GetResult(option) is { Implicit: false }) => new MasterKeyRequest(id),
                _ => throw new StartupException("give either --save-to FILE with its options, or only --key ID", ExitCode.Usage),
            },
            Run = (calls, result, request) => result.GetValue(save) is { } file
                ? new KeyRotation(
                    calls, new KeyCopyFile(Outside(file), proof.FilesOf(result, calls.Context)),
                    proof.Read(result, calls.Context, file), result.GetValue(timeout)).RunAsync(result.GetValue(keep))
                : calls.RunAsync(MasterKeyActions.Use, request),
            Show = Show,
        };
    }

    public static string Outside(string copy) => Path.GetFullPath(copy) is var path
        && path.Contains(LocalPaths.StoreFolder, StringComparison.Ordinal)
            ? throw new StartupException($"{path} is in a data directory; specify a copy outside the cluster", ExitCode.Usage)
            : path;

    private static AdminVerb<SavedKeys, SavedKeys> ConfirmSaved()
    {
        Option<string> file = new("--file") { Description = "The copy. Only its key IDs are sent.", HelpName = "FILE", Required = true };
        return new(SettingsActions.ConfirmSaved)
        {
            Options = [file],
            Read = result => new SavedKeys([.. MemberKeys.IdsIn(File.ReadAllBytes(Outside(result.GetRequiredValue(file))))
                .Take(MasterKeys.KeysMax).Select(MasterKey.NameOf)]),
            Show = (console, saved) => console.MarkupLineInterpolated($"The copy has master key {string.Join(" and ", saved.Keys)}."),
        };
    }

    private static AdminVerb<PassphraseChange, PassphraseState> Passphrase(CommandContext context)
    {
        var file = new PassphraseOption($"A file with the new passphrase: one line of at least {RecoveryPassphrase.CharsMin} "
            + "characters. It is neither sent nor stored, so keep it away from the store.");
        Option<bool> off = CommonOptions.Switch("--off", "Remove the passphrase. Existing backups keep theirs.");
        var proof = new HostProofOptions();
        return new(MasterKeyActions.Passphrase)
        {
            Options = [file, off, proof.Directory, proof.KeyFiles],
            Read = result => result.GetValue(file) is null != result.GetValue(off)
                ? throw new StartupException("give either --passphrase-file FILE or --off", ExitCode.Usage)
                : PassphraseProof.Sign(
                    file.Read(result)?.NewRecoveryKey() ?? [], proof.Read(result, context), context.Time.GetUtcNow()),
            Show = (console, state) => console.WriteLine(state.IsSet
                ? "New backups hold the master key under this passphrase. Keep it away from the store and from its backups."
                : "New backups no longer hold the master key. They need your saved copy of it."),
        };
    }

    private static void Show(IAnsiConsole console, MasterKeyList list)
    {
        Table table = Tables.New("Master key", "State", "On nodes", "Missing on", "Secrets left");
        foreach (MasterKeyStatus key in list.Keys)
            Tables.Row(table, key.Id, key.State, string.Join(", ", key.Nodes), string.Join(", ", key.MissingOn), key.SecretsLeft?.ToString("N0", CultureInfo.InvariantCulture) ?? "");
        console.Write(table);
        console.MarkupLineInterpolated($"{list.Message}");
        if (list.HasPassphrase == true)
            console.WriteLine("New backups hold the master key under the recovery passphrase.");
        if (list.Keys.Count > 1)
            console.WriteLine("Your saved copies need the new key for a restore, and the old key for older backups.");
    }
}
