using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Iam;

/// <summary>Asks an administrator's policies for the <see cref="IdentityEffects"/> of a change.</summary>
/// <param name="call">Makes the change.</param>
/// <param name="key">Has signed it.</param>
/// <param name="stored">The rows before the change.</param>
internal sealed class EffectRights(IamCall call, AccessKey key, AdminIdentities stored)
{
    /// <exception cref="IamError">AccessDenied.</exception>
    public async Task RequireAsync(IReadOnlyList<(IdentityRow? Old, IdentityRow? Row)> changes)
    {
        HashSet<string> needed = [];
        bool hasEffect = false;
        foreach ((IdentityRow? old, IdentityRow? row) in changes.Where(one => !call.IsImplicit(one.Row)))
        {
            IdentityRow? changedKey = (row ?? old) is { Kind: IdentityType.IdentityKey } one ? one : null;
            bool isUser = changedKey is not null && await StandsForUserAsync(changedKey, changes);
            bool isOwn = changedKey is not null && changedKey.Owner == key.Principal.UniqueId;
            foreach (string action in IdentityEffects.ActionsOf(old, row, isUser))
            {
                hasEffect = true;
                if (!isOwn || !OwnKeys.Allows(key, action, call.Caller.Keys))
                    needed.Add(action);
            }

            if (isOwn && !isUser && old is null && await OwnKeys.IsReservedAsync(call, changedKey!.Id)
                && IdentityEffects.ActionsOf(null, row, isUser: false).Any(action => FindMissing(action) is not null))
            {
                throw IamError.Denied($"The access key ID {changedKey.Id} is reserved, because it looks like a generated one or "
                    + "is the name of a user. Choose another one, or omit it.");
            }

            // MinIO's rule that a key with a user's name is the user must not open the users of other accounts.
            if (isUser && old is null && call.Account != key.Account.Id
                && await stored.FindAsync(IdentityType.IdentityUser, changedKey!.Owner) is [_])
                needed.UnionWith(IdentityEffects.ActionsOf(null, row, isUser: false));

            // Whoever takes over the ID of a key deletes it for its owner.
            if (changedKey is not null && old is not null && old.Owner != changedKey.Owner)
                needed.UnionWith(IdentityEffects.ActionsOf(old, null, await StandsForUserAsync(old, changes)));
        }

        if (!hasEffect)
            call.Caller.RequireRoute();
        if (needed.Select(FindMissing).FirstOrDefault(action => action is not null) is { } missing)
            throw IamError.Denied(AdminRights.DenialOfAction(key, missing, call.Caller.Keys));
    }

    // To MinIO, the key with a user's name is the user.
    private async Task<bool> StandsForUserAsync(IdentityRow row, IReadOnlyList<(IdentityRow? Old, IdentityRow? Row)> changes)
    {
        if (await stored.FindAsync(IdentityType.IdentityUser, row.Owner) is [var user])
            return user.Name == row.Id || changes.Any(one => one.Row is null && user.Equals(one.Old));
        return changes.Any(one => one.Row is { Kind: IdentityType.IdentityUser, Directory: null } added && added.Id == row.Owner);
    }

    // MinIO has two names for attaching a policy: either one allows it, and either one denies it.
    private string? FindMissing(string action)
    {
        string[] names = action == IdentityEffects.Attach ? [action, "admin:UpdatePolicyAssociation"] : [action];
        Decision[] decisions = [.. names.Select(name => AdminRights.Decide(key.Principal, name, call.Caller.Keys, out _))];
        if (Array.FindIndex(decisions, one => one.Reason == DecisionReason.ExplicitDeny) is >= 0 and int denied)
            return names[denied];
        return call.RouteAllowsEffects || decisions.Any(one => one.IsAllowed) ? null : action;
    }
}
