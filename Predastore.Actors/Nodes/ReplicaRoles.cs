namespace Predastore.Actors.Nodes;

/// <summary>The roles of a metadata replica in reports and in the status. One that does not run yet gives its phase.</summary>
public static class ReplicaRoles
{
    public const string Leader = "leader";
    public const string Follower = "follower";
    public const string Candidate = "candidate";
    public const string Learner = "learner";
    public const string Waiting = "waiting";
    public const string Removed = "removed";
    public const string Bootstrapping = "bootstrapping";
    public const string Recovering = "recovering";
    public const string Halted = "halted";
    public const string Unreachable = "unreachable";

    /// <summary>True if a replica in this role votes.</summary>
    public static bool Votes(string? role) => role is Leader or Follower or Candidate;
}
