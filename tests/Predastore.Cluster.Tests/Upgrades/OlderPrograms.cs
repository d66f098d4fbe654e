namespace Predastore.Cluster.Tests.Upgrades;

/// <summary>The released programs that <c>scripts/test.sh</c> builds. It fails if a test skips for lack of one.</summary>
internal static class OlderPrograms
{
    /// <summary>Names the last release, unless a script has chosen another commit.</summary>
    public const string Last = "UPGRADE_FROM";

    /// <summary>Names version 0.4.0, which has no administrators, no compression and no automatic repair.</summary>
    public const string LevelFour = "UPGRADE_FROM_LEVEL_4";

    /// <summary>The path of the program in a variable.</summary>
    public static string Require(string variable)
    {
        string? path = Environment.GetEnvironmentVariable(variable);
        Skip.If(string.IsNullOrEmpty(path), $"{variable} names no older program: scripts/test.sh builds one");
        Assert.True(File.Exists(path), $"{variable} names {path}, which was not built; see build.log below artifacts/upgrade");
        return path;
    }
}
