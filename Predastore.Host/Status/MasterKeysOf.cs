using System.Globalization;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Http.Identity;
using Predastore.Shards;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Status;

/// <summary>What the cluster's rows and its nodes say -> the master keys, and where a change of them stands. Pure.</summary>
internal static class MasterKeysOf
{
    /// <param name="rows">Answer to <see cref="GetCluster"/>; null if the metadata group does not answer.</param>
    /// <param name="reports">What the nodes say of themselves.</param>
    /// <param name="asked">The node that answers.</param>
    public static MasterKeyList Make(QueryResult? rows, IReadOnlyDictionary<uint, NodeReport> reports, uint asked)
    {
        Dictionary<ulong, MasterKeyRow> known = (rows?.Cluster?.MasterKeys ?? []).ToDictionary(key => key.Id);
        ulong? current = known.Values.FirstOrDefault(key => key.State == MasterKeyState.MasterKeyCurrent)?.Id
            ?? reports.GetValueOrDefault(asked)?.MasterKeys.Cast<ulong?>().FirstOrDefault();

        // A program of an earlier version names no keys.
        NodeReport[] nodes = [.. reports.Values.Where(report => report.MasterKeys.Count > 0).OrderBy(report => report.Node)];
        MasterKeyReport? work = reports.Values.Select(report => report.Rewrapping).FirstOrDefault(report => report is not null);
        MasterKeyStatus[] keys = [.. nodes.SelectMany(node => node.MasterKeys)
            .Concat(known.Values.Where(key => key.State != MasterKeyState.MasterKeyRetired).Select(key => key.Id)).Distinct()
            .Select(id => Key(id, StateOf(id), known.GetValueOrDefault(id), nodes, work))
            .OrderBy(key => Array.IndexOf(States, key.State))];
        bool isWrapping = known.Values.Any(key => key.State == MasterKeyState.MasterKeyFormer);
        return new MasterKeyList { Keys = keys, Message = string.Join(' ', Sentences(keys, work, isWrapping)) };

        // Only the metadata tells a new key from a retired one, and advice to activate the latter would undo a rotation.
        string StateOf(ulong id) => id == current ? MasterKeyStates.Current : known.GetValueOrDefault(id)?.State switch
        {
            MasterKeyState.MasterKeyFormer => MasterKeyStates.Former,
            MasterKeyState.MasterKeyRetired when nodes.Any(node => node.CopyKeys.Contains(id)) => MasterKeyStates.Former,
            MasterKeyState.MasterKeyRetired => MasterKeyStates.Retired,
            _ => rows?.Cluster is null ? MasterKeyStates.Unknown : MasterKeyStates.New,
        };
    }

    private static readonly string[] States =
        [MasterKeyStates.Current, MasterKeyStates.Former, MasterKeyStates.Retired, MasterKeyStates.New, MasterKeyStates.Unknown];

    private static MasterKeyStatus Key(ulong id, string state, MasterKeyRow? row, NodeReport[] nodes, MasterKeyReport? work)
    {
        return new MasterKeyStatus(
            MasterKey.NameOf(id), state, [.. nodes.Where(node => node.MasterKeys.Contains(id)).Select(node => node.Node)],
            [.. nodes.Where(node => !node.MasterKeys.Contains(id)).Select(node => node.Node)])
        {
            SecretsLeft = state == MasterKeyStates.Former ? (long?)work?.Left : null,
            SessionsEnd = state == MasterKeyStates.Retired
                ? DateTimeOffset.FromUnixTimeMilliseconds(row!.SinceMs) + SessionTimes.Max : null,
        };
    }

    private static IEnumerable<string> Sentences(MasterKeyStatus[] keys, MasterKeyReport? work, bool isWrapping)
    {
        foreach (MasterKeyStatus key in keys)
        {
            string missing = key.MissingOn.Count == 0 ? "" : $"{Plural.Word(key.MissingOn.Count, "node")} {string.Join(", ", key.MissingOn)}";
            switch (key.State)
            {
                case MasterKeyStates.Current or MasterKeyStates.Former when missing.Length > 0:
                    yield return $"Master key {key.Id} is required, but is missing on {missing}: "
                        + "copy the same key file to all nodes.";
                    break;
                case MasterKeyStates.New:
                    yield return missing.Length > 0 ? $"Master key {key.Id} is new, and is still missing on {missing}: "
                        + "copy the same key file to all nodes, or repeat 's3d admin master-key rotate --save-to FILE'."
                        : $"Master key {key.Id} is new, and all reachable nodes have it: "
                            + $"activate it with 's3d admin master-key rotate --key {key.Id}'.";
                    break;
                case MasterKeyStates.Retired:
                    yield return $"Master key {key.Id} is no longer needed: remove it from the key files of all hosts "
                        + "and disks, or repeat the command of an unfinished rotation. "
                        + "That may invalidate temporary credentials issued before the rotation; "
                        + $"the last of them expire on {key.SessionsEnd:yyyy-MM-dd} at {key.SessionsEnd:HH:mm} UTC.";
                    break;
            }
        }

        string[] former = [.. keys.Where(key => key.State == MasterKeyStates.Former).Select(key => key.Id)];
        if (former.Length > 0 && !isWrapping)
            yield return $"The metadata copies on the data disks need {string.Join(" and ", former)} until they are rewritten.";
        if (!isWrapping)
            yield break;
        yield return (work is null ? "Secrets are" : $"{work.Left.ToString("N0", CultureInfo.InvariantCulture)} secrets are")
            + $" still to be rewrapped with the new master key. Until then, all nodes also need {string.Join(" and ", former)}.";
        if (work is { Trouble.Length: > 0 })
            yield return $"Key rotation is stalled, because {work.Trouble}";
    }
}
