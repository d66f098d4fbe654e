using System.Reflection;

namespace Predastore.Actors.Metadata;

/// <summary>
/// Feature levels of this program. A level names what nodes write and send: commands, rows, messages. A cluster has one level in force;
/// nothing of a higher one is written or sent before the level was raised, so that older nodes can serve beside newer ones.
/// </summary>
public static class FeatureLevels
{
    /// <summary>Lowest level of a cluster that this program can serve in.</summary>
    public const uint Min = 1;

    /// <summary>Highest level that this program knows.</summary>
    public const uint Max = 7;

    /// <summary>Version of this program, with the first digits of the commit that it was built from where that is known.</summary>
    public static string Version { get; } = Shorten(
        typeof(FeatureLevels).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "0");

    /// <summary>True if a program with this range can serve in a cluster of the level. One that names no range knows level 1 only.</summary>
    public static bool Serve(uint min, uint max, uint level) => Math.Max(min, 1) <= level && level <= Math.Max(max, 1);

    /// <summary>Why a program cannot serve in a cluster, and what to do: one line for the operator of its node.</summary>
    /// <param name="version">Its version; empty if it does not say.</param>
    /// <param name="min">Lowest level that it serves; 0 if it does not say.</param>
    /// <param name="max">Highest one, likewise.</param>
    /// <param name="cluster">The cluster.</param>
    public static string Refusal(string version, uint min, uint max, ClusterRow cluster)
    {
        (min, max) = (Math.Max(min, 1), Math.Max(max, 1));
        string program = version.Length == 0 ? "the program of this node" : $"version {version} of the program";
        string range = min == max ? $"feature level {min} only" : $"feature levels {min} to {max}";
        string advice = min > cluster.FeatureLevel
            ? $"bring the cluster to feature level {min} first, with a version that serves both levels and 's3d admin upgrade finish'"
            : Advice(cluster.LevelVersion);
        return $"{program} serves {range}, and the cluster has feature level {cluster.FeatureLevel}: {advice}";
    }

    /// <summary>What to do about a program that cannot serve.</summary>
    /// <param name="version">A version that can; empty if none is known.</param>
    public static string Advice(string version) => version.Length == 0
        ? "install the version that the other nodes run on this node"
        : $"install version {version} or a newer one on this node";

    private static string Shorten(string version)
    {
        const int CommitDigits = 7;
        int commit = version.IndexOf('+', StringComparison.Ordinal) + 1;
        return commit == 0 || version.Length - commit <= CommitDigits ? version : version[..(commit + CommitDigits)];
    }
}
