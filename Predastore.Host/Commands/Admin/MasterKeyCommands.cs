using System.CommandLine;
using System.Globalization;
using Predastore.Host.Config;
using Predastore.Host.Formation;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Http.Admin.SharedSettings;
using Predastore.Shards.Crypto;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin master-key</c>: the keys that everything is encrypted under, and the change to a new one.</summary>
internal static class MasterKeyCommands
{
    public static Command Create(CommandContext context) => new("master-key", "List and rotate the master keys of the cluster.")
    {
        List().Create(context),
        Use().Create(context).WithAlias("use"),
        ConfirmSaved().Create(context),
    };

    private static AdminVerb<NoArguments, MasterKeyList> List() => new(MasterKeyActions.List)
    {
        Read = _ => new NoArguments(),
        Show = Show,
    };

    private static AdminVerb<MasterKeyRequest, MasterKeyList> Use()
    {
        Option<string> key = new("--key") { Description = "The ID of the new key, as shown by 'master-key list' and 's3d keygen'.", HelpName = "ID", Required = true };
        return new(MasterKeyActions.Use)
        {
            Verb = "rotate",
            Options = [key],
            Read = result => new MasterKeyRequest(result.GetRequiredValue(key)),
            Show = Show,
        };
    }

    private static AdminVerb<SavedKeys, SavedKeys> ConfirmSaved()
    {
        Option<string> file = new("--file") { Description = "The copy. Only its key IDs are sent.", HelpName = "FILE", Required = true };
        return new(SettingsActions.ConfirmSaved)
        {
            Options = [file],
            Read = result => Path.GetFullPath(result.GetRequiredValue(file)) is var path
                && path.Contains(NodeOptions.StoreFolder, StringComparison.Ordinal)
                    ? throw new StartupException($"{path} is in a data directory; specify a copy outside the cluster", ExitCode.Usage)
                    : new SavedKeys([.. MemberKeys.IdsIn(File.ReadAllBytes(path)).Take(MasterKeys.KeysMax).Select(MasterKey.NameOf)]),
            Show = (console, saved) => console.MarkupLineInterpolated($"The copy has master key {string.Join(" and ", saved.Keys)}."),
        };
    }

    private static void Show(IAnsiConsole console, MasterKeyList list)
    {
        Table table = Tables.New("Master key", "State", "On nodes", "Missing on", "Secrets left");
        foreach (MasterKeyStatus key in list.Keys)
            Tables.Row(table, key.Id, key.State, string.Join(", ", key.Nodes), string.Join(", ", key.MissingOn), key.SecretsLeft?.ToString("N0", CultureInfo.InvariantCulture) ?? "");
        console.Write(table);
        console.MarkupLineInterpolated($"{list.Message}");
        if (list.Keys.Count > 1)
        {
            console.WriteLine("Also update master.key in the directory of 's3d setup', in its host directories, and in your "
                + "offline copy: a restore needs the new key. Keep the old key for older backups.");
        }
    }
}
