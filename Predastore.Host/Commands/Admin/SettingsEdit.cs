using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Keys;
using Predastore.Http.Admin.SharedSettings;

namespace Predastore.Host.Commands.Admin;

/// <summary>Changes the shared settings, and prints the difference.</summary>
internal static class SettingsEdit
{
    public const string Source = "the shared settings";

    /// <summary>The change is refused if the settings that <paramref name="edit"/> gets have been replaced meanwhile.</summary>
    public static async Task<SettingsDocument> RunAsync(
        AdminCalls calls, ParseResult result, HostProofOptions proof, bool isDryRun,
        Func<SettingsDocument, Task<SettingsChange>> edit)
    {
        SettingsDocument before = await calls.RunAsync(SettingsActions.Show);
        SettingsChange change = await edit(before) with { IfRevision = before.Revision };

        // Below feature level 5, a node may know only the proof that needs a member file.
        if (before.Nodes is null && result.GetValue(proof.Directory) is { } directory)
        {
            (_, ClusterAuthority authority) = TokenCommand.Open([directory], result.GetValue(proof.KeyFiles), calls.Context);
            change = change with { Proof = SharedSettings.ProofOf(change, authority) };
        }
        else if (proof.AreGiven(result))
            change = change with { Proof = SharedSettings.ProofOf(change, proof.Read(result, calls.Context)) };

        SettingsDocument after = await calls.RunAsync(isDryRun ? SettingsActions.Check : SettingsActions.Set, change);
        IEnumerable<string> lines = SettingTables.Parse(before.Toml, Source).DiffTo(SettingTables.Parse(after.Toml, Source));
        foreach (string line in lines.DefaultIfEmpty(isDryRun ? "No setting would change." : "No setting has changed."))
            calls.Progress.WriteLine(line);
        return after;
    }
}
