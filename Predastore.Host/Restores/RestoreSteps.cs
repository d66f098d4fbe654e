using Predastore.Actors.Backups;
using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Shards;

namespace Predastore.Host.Restores;

/// <summary>What the operator does between a finished restore and a running store.</summary>
internal sealed class RestoreSteps(RestoreTarget target, RestoreInput input, BackupRows rows)
{
    // A rotation rewrites the file that a server runs with, and takes from it the old key, which older backups need.
    private string[] KeysToName => field ??= input.UsesPassphrase
        || (target.KeyFile is { } own && SavedKeyFiles.AreIn(own, target.SavedKeys))
        ? []
        : [.. target.SavedKeys];

    private string[] KeysToStartWith => input.IsCurrent ? KeysToName
        : [.. KeysToName.Select((_, at) => KeysToName.Length == 1 ? "KEY_COPY" : $"KEY_COPY{at + 1}")];

    public IEnumerable<string> UntilStarted() => [.. Keys(), .. Starts()];

    private IEnumerable<string> Keys()
    {
        if (input.UsesPassphrase)
        {
            yield return target.KeyFile is { } own
                ? $"The server has the master key of the backup in {own}."
                : "If the key file of the node is lost, write it with 's3d restore master-key'.";
            yield break;
        }

        if (input.IsCurrent)
            yield break;
        if (KeysToName is not [])
        {
            IEnumerable<string> copies = KeysToName.Zip(
                KeysToStartWith, (saved, copy) => $"'install -m 600 {ShellText.Word(saved)} {copy}'");
            yield return "Start with a COPY of any key file that is saved or used elsewhere, because a rotation rewrites the "
                + $"file. Choose a path for the copy, and run {string.Join(" and ", copies)}."
                + (target.KeyFile is null ? "" : " ('s3d recover --install-key' puts a copy into the data directories.)");
        }
        else if (target.SavedKeys.Count > 0)
        {
            yield return $"The server has its own copy of the master key in {target.KeyFile}. Keep your saved file elsewhere.";
        }
    }

    private IEnumerable<string> Starts()
    {
        string? line = target.ServerLine is null ? null
            : $"Start 's3d server {DirectoryArguments.After([target.ServerLine], null, KeysToStartWith)}' "
                + "with your usual options.";
        string usual = "with its usual command" + (input.IsCurrent || KeysToName is [] ? "." : ", and the copy of the key.");
        if (target.Cluster is { Nodes.Count: 1 })
            return [line ?? $"Start the node {usual}"];
        if (input.OnlyFills)
            return [line ?? $"Start this host {usual}", input.OtherNodes!];
        List<string> steps = [];
        if (target.Cluster is not null && input.OtherNodes is { } others)
            steps.Add(others);
        else if (!target.OthersFollow(rows, input.IsCurrent))
            steps.Add("Stop all nodes, and restore no second one. On each other node, move the old metadata directory away.");
        if (rows.FeatureLevel() < Feature.Recoveries && target.Member is not ServerMember)
        {
            return
            [
                .. steps, .. LostDisks(), $"Start node {input.Founder}. Start the others with --new-replica.",
                "Run 's3d admin node replace --node N' for each of the others, "
                    + $"and for node {input.Founder} if it has a new address.",
            ];
        }

        return
        [
            .. steps, line ?? $"Start node {input.Founder} {usual}", .. LostDisks(),
            "Start the other hosts with their usual commands, also those that replace lost ones. "
                + "They get new metadata replicas by themselves.",
        ];
    }

    // This host cannot know how many of the silent ones still have their disks.
    private IEnumerable<string> LostDisks()
    {
        if (target.Cluster is null || input.OtherNodes is not null)
            yield break;
        string host = target.Member is ServerMember ? "DIR..." : "--config FILE";
        yield return "If more disks are lost than parity covers, as with two of three hosts, do NOT start an empty replacement "
            + $"yet, because only a backup has the lost shards. While node {input.Founder} runs, fill each replacement with "
            + $"'s3d recover {host} --node NODE --from BACKUP --encryption-key-file FILE'. That keeps this metadata. "
            + "Without a backup, continue, and the objects that lack too many shards are lost.";
    }
}
