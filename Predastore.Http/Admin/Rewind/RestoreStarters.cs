using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Admin.Rewind;

/// <summary>
/// Records who starts a restore, and decides again for each step. Policies see the client of the first request and the current
/// time. A session that merely expires, or whose master key is removed, does not stop a restore.
/// </summary>
public sealed class RestoreStarters(Gate gate)
{
    private const string Advice = "What was restored so far stays. A user with the permission can run the same restore again.";

    /// <inheritdoc cref="Actors.Rewind.RestoreJob.FindDenial"/>
    public async Task<string?> FindDenialAsync(RestoreRow restore, CancellationToken cancel)
    {
        if (restore.Request.Starter is not { } starter)
            return null;
        AccessKey? key = await (starter.Session.Length == 0
            ? gate.Identities.ReadAsync(starter.KeyId, cancel)
            : gate.Identities.ReadAsync(Session.FromRecord(starter.Session), cancel));
        if (key is null || starter.KeyMark != await MarkOfAsync(starter.KeyId, cancel))
            return $"The key or session that started it was revoked. {Advice}";
        var caller = new AdminCaller(key.Id, "", "") { Key = key, Facts = new RecordedFacts(starter, gate) };
        bool isAllowed = AdminRights.AllowsRoute(key, RewindActions.Restore.Name, caller.Facts)
            || (restore.Request.Limits is { } limits
                && await new RewindAccess(gate, caller, cancel).RightsAsync(restore.Bucket, restore.BucketId) is { } team
                && team.Refusal(restore.Request) is null && Covers(team.LimitsOf(restore.Request), limits));
        return isAllowed ? null : $"The user who started it no longer has the permissions that it needs. {Advice}";
    }

    /// <summary>Null for a root key, which cannot lose a permission, and before the upgrade is finished.</summary>
    internal async Task<RestoreStarter?> DescribeAsync(AdminCaller caller, CancellationToken cancel)
    {
        if (caller.IsRoot || gate.Store.FeatureLevel < Feature.RestoreStarters)
            return null;
        Session? session = caller.Key!.Session;
        string id = session is null ? caller.Key.Id : session.Key?.Id ?? "";
        var starter = new RestoreStarter { KeyId = id, Session = session?.ToRecord() ?? "" };
        starter.KeyMark = await MarkOfAsync(id, cancel);
        foreach (string name in GeneralFacts.OfClient)
        {
            if (caller.Facts.Find(new ConditionKey(name, null)).Single is { } value)
                starter.Facts[name] = value;
        }

        return starter;
    }

    private static bool Covers(RestoreLimits now, RestoreLimits used)
        => (now.MaySetAcls || !used.MaySetAcls) && (now.MaySetTags || !used.MaySetTags) && (now.MaySetLocks || !used.MaySetLocks)
            && (now.MayRemoveMarkers || !used.MayRemoveMarkers) && (now.MayReadForeign || !used.MayReadForeign);

    // Empty for a key of the cluster file, which has no row.
    private async Task<string> MarkOfAsync(string keyId, CancellationToken cancel)
    {
        var find = new FindIdentities { Names = { new IdentityName { Kind = IdentityType.IdentityKey, Id = keyId } } };
        var rows = new PrincipalBuilder(await gate.Store.FindIdentitiesAsync(find, cancel));
        return rows.Find(IdentityType.IdentityKey, keyId) is { } key ? $"{key.Owner}/{key.CreatedMs}/{key.SessionsFromMs}" : "";
    }

    private sealed class RecordedFacts(RestoreStarter starter, Gate gate) : IRequestKeys
    {
        public KeyValues Find(ConditionKey key)
            => starter.Facts.TryGetValue(key.Name, out string? value) ? new KeyValues(value)
                : key.Name is "aws:sourceip" or "aws:securetransport"
                    ? new KeyValues { UnknownBecause = "the restore was started through a proxy that trusted_proxies lacks." }
                : GeneralFacts.OfCluster(key, gate.Time, gate.Region);
    }
}
