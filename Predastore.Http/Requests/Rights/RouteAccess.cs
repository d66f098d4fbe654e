namespace Predastore.Http.Requests.Rights;

/// <summary>How far an admin route is open to a caller.</summary>
internal enum RouteAccess
{
    None,

    /// <summary>Only for the access keys of the caller's own user.</summary>
    OwnKeys,

    /// <summary>Only for a change whose effects the caller may all cause. They learn nothing else from the route.</summary>
    ByEffects,

    /// <summary>The caller has the actions of the route. A change still needs those of its effects.</summary>
    Full,
}
