using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Policies;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Admin;

/// <summary>Who asks for an action.</summary>
/// <param name="KeyId">The access key that signed.</param>
/// <param name="From">Address of the client; empty if it is not known.</param>
/// <param name="RequestId">Of the request.</param>
public sealed record AdminCaller(string KeyId, string From, string RequestId)
{
    /// <summary>The key with its policies; null if the node itself acts, with all permissions.</summary>
    public AccessKey? Key { get; init; }

    /// <summary>The condition keys of the request.</summary>
    public IRequestKeys Facts { get; init; } = new RequestKeys();

    /// <summary>True if the caller lacks the admin action of the route, and has only <c>rewind:Restore</c>.</summary>
    public bool IsTeam { get; init; }

    /// <summary>True if no policy restricts the caller.</summary>
    public bool IsRoot => Key is null || AdminRights.IsRootKey(Key);

    /// <summary>The caller in audit rows. Those of administrators are kept apart, so that teams cannot displace them.</summary>
    public string Name => IsTeam ? Key!.Principal.Title : AuditRow.Administrator(IsRoot ? KeyId : Key!.Principal.Title);

    public bool Allows(string action) => IsRoot || AdminRights.Allows(Key, action, Facts);

    /// <summary>True if the caller may also call this route of <see cref="AdminRoutes"/>.</summary>
    public bool MayCall(string route) => IsRoot || AdminRights.AllowsRoute(Key, route, Facts);

    /// <summary>Denies unless the caller may also call this route of <see cref="AdminRoutes"/>.</summary>
    /// <exception cref="AdminException">The caller lacks one of its actions.</exception>
    public void Require(string route)
    {
        if (!MayCall(route))
            throw new AdminException(AdminFault.Denied, AdminRights.DenialOf(Key!, route, Facts));
    }
}
