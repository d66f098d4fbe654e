namespace Predastore.Cluster.Tests.Chaos;

/// <summary>
/// Two collections of tests that load the machine, but measure no time. They begin last, so they share it mostly with each other.
/// </summary>
public static class Paired
{
    public const string First = "paired, first", Second = "paired, second";
}
