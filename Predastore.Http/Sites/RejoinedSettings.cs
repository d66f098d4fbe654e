using Predastore.Actors.Sites;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Requests;

namespace Predastore.Http.Sites;

/// <summary>
/// Applies the restrictions among the settings that a former primary has changed and not replicated. Each part of a setting
/// that it has changed is left with what both sites allow. What only the former primary has granted is not applied. A repetition
/// changes nothing.
/// </summary>
internal sealed class RejoinedSettings(Gate gate)
{
    /// <summary>The caller and the action in the audit.</summary>
    public const string Caller = "the former primary", Action = "Rejoin";

    /// <inheritdoc cref="SiteContext.Restrict"/>
    public async Task<string> RestrictAsync(RejoinedSetting change, CancellationToken cancel)
    {
        if (change.Setting.Bucket is not null)
            return string.Join(' ', await BucketRestrictions.ApplyAsync(gate, change, cancel));
        if (change.Setting.Identity is not { } identity)
            return "";

        IamCaller caller = IamCaller.OfStore(identity.Account, Caller) with { RevokesFromMs = change.FailoverMs };
        (List<string> all, List<string> done, bool hasMore) = ([], [], true);
        try
        {
            while (hasMore)
            {
                object?[] remarks =
                    await new IamApi(gate).RunAsync(caller, Action, new Dictionary<string, string>(), AttemptAsync, cancel);
                all.AddRange([.. done, .. Revocation.RemarksOf(remarks)]);
            }
        }
        catch (IamError error)
        {
            throw new SiteException($"The primary cannot apply the restrictions of {identity.Name}: {error.Message} "
                + "Change or remove it at the primary, and the rejoin continues.");
        }

        return string.Join(' ', all);

        async Task<object?[]> AttemptAsync(IamCall call)
        {
            var restrictions = new IdentityRestrictions(call, change);
            done = await restrictions.ApplyAsync();
            hasMore = restrictions.HasMore;
            return [];
        }
    }
}
