using System.CommandLine;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Files;
using Predastore.Http.Admin;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Http.Admin.SharedSettings;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin master-key export</c>: writes the keys of this host to a <see cref="KeyCopyFile"/>.</summary>
internal sealed class KeyExport
{
    private readonly HostProofOptions _proof = new();
    private readonly Option<string> _out =
        new("--out") { Description = "The file to create.", HelpName = "FILE", Required = true };

    public AdminVerb<SavedKeys, SavedKeys> Verb => new(SettingsActions.ConfirmSaved)
    {
        Verb = "export",
        Description = "Write the master key to a file. On another drive than the data, that file is also confirmed as saved.",
        Options = [_out, _proof.Directory, _proof.KeyFiles],
        Read = _ => new SavedKeys([]),
        Run = (calls, result, _) => RunAsync(calls, result),
        Show = (console, saved) =>
        {
            if (saved.Keys.Count > 0)
                console.WriteLine("The copy is confirmed as saved. Keep it safe: it decrypts all data and all backups.");
        },
    };

    private async Task<SavedKeys> RunAsync(AdminCalls calls, ParseResult result)
    {
        string file = MasterKeyCommands.Outside(result.GetRequiredValue(_out));
        byte[][] keys = _proof.Read(result, calls.Context, file);
        string[] names = [.. keys.Select(RawKeys.NameOf)];
        ClusterStatus status = await new StatusClient(calls.Context.Time).GetAsync(calls.Target, calls.Cancel);
        if (status.MasterKeys?.Keys.FirstOrDefault(key => MasterKeyStates.IsNeeded(key.State) && !names.Contains(key.Id))
            is { } missing)
        {
            throw new StartupException($"the store uses master key {missing.Id}, which is not in --data-dir or "
                + "--encryption-key-file; correct that", ExitCode.Refused);
        }

        // The same content is what an interrupted export leaves.
        if (!Path.Exists(file))
            PrivateFile.WriteNew(file, RawKeys.Join(keys));
        else if (RawKeys.Except(keys, RawKeys.Split(MemberKeys.Read([file]))) is not [])
            throw new StartupException($"{file} exists, and older backups may need it; name a new file", ExitCode.Usage);
        calls.Progress.WriteLine($"{file} has master key {string.Join(" and ", names)}.");
        return await new KeyCopyFile(file, _proof.FilesOf(result, calls.Context)).ConfirmAsync(calls, status, names);
    }
}
