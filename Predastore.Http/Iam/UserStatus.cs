using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;
using Predastore.Http.Identity;

namespace Predastore.Http.Iam;

/// <summary>
/// Disables and enables users and groups. The status is in their own row and not in their keys, so it also covers keys that are
/// added later, and enabling a user does not reactivate a key that was disabled separately.
/// </summary>
internal static class UserStatus
{
    /// <exception cref="IamError">A node or the standby site would ignore the status.</exception>
    public static async Task SetAsync(IamCall call, IdentityRow userOrGroup, bool isDisabled)
    {
        // Also if the user is disabled already, so that a repetition completes the revocation.
        if (isDisabled && userOrGroup.Kind == IdentityType.IdentityUser)
            call.Revoked.Add(userOrGroup);
        if (userOrGroup.Inactive == isDisabled)
            return;
        if (isDisabled)
            await RequireSupportAsync(call);
        if (isDisabled && userOrGroup.Kind == IdentityType.IdentityUser)
            SessionGrounds.End(userOrGroup, call.NowMs);
        userOrGroup.Inactive = isDisabled;
        call.Put(userOrGroup);
    }

    /// <summary>What 'user disable' and 'user enable' do, in <c>s3d</c> and in <c>mc</c>.</summary>
    /// <exception cref="IamError">The status would have no effect.</exception>
    public static async Task SetUserAsync(IamCall call, IdentityRow user, bool isDisabled)
    {
        bool wasDisabled = user.Inactive;
        await SetAsync(call, user, isDisabled);

        // To mc, the key with the user's name is the user. The import deactivates it for a disabled user.
        // Undoing 'user disable' must not also bring back a key that was revoked separately.
        if (!wasDisabled && !user.Inactive
            && await call.FindAsync(IdentityType.IdentityKey, [user.Name]) is [{ Inactive: true } key]
            && key.Owner == user.Id)
        {
            // Only a revocation ends the sessions of a key.
            if (key.SessionsFromMs != 0)
                throw IamError.Invalid("The user is enabled, but their key was revoked: 's3d admin key enable' undoes that.");
            KeyActions.SetStatus(call, key, isInactive: false);
        }

        call.Target = $"user {user.Name}, {(isDisabled ? "disabled" : "enabled")}";
    }

    private static async Task RequireSupportAsync(IamCall call)
    {
        call.RequireLevel(Feature.DisabledUsers, "Disabling a user or group");
        QueryResult site = await call.Gate.Store.QueryAsync(new Query { GetSite = new GetSite { Progress = true } }, call.Cancel);
        if (new SiteView(site, call.NowMs).MayHaveLevel3Standby)
        {
            throw new IamError(
                "NotImplemented", 501,
                $"The standby site has not reported feature level {Feature.DisabledUsers}, so it would still accept the keys. "
                + "Run 's3d admin upgrade finish' at the standby, or use 's3d admin key disable' for each key.");
        }
    }
}
