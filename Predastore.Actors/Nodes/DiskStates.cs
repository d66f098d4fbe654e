namespace Predastore.Actors.Nodes;

/// <summary>The states of a disk in reports, in the status and in the list of storage ids.</summary>
public static class DiskStates
{
    public const string Ok = "ok";
    public const string Normal = "normal";
    public const string Low = "low";
    public const string Full = "full";
    public const string Fenced = "fenced";
    public const string Failed = "failed";
    public const string Healing = "healing";
    public const string Draining = "draining";
    public const string Removed = "removed";
    public const string Unregistered = "unregistered";
    public const string Unreachable = "unreachable";
}
