namespace Predastore.Http.Policies;

/// <summary>Which actions a policy can grant. Each scope includes those before it. The metadata stores these numbers.</summary>
public enum ActionScope
{
    Account = 0,

    /// <summary>Also <c>rewind:Restore</c>.</summary>
    Restores = 1,

    /// <summary>Also admin actions.</summary>
    Cluster = 2,
}
