using System.ComponentModel;
using System.Diagnostics;

namespace Predastore.Simulation.Tests;

/// <summary>
/// Where the seeds of a commit begin. The hash of its files decides, so every commit tries new seeds, and every machine tries the
/// same ones for it.
/// </summary>
internal sealed record FreshSeeds(ulong First, string Origin)
{
    private const int TreeDigits = 10;
    private static readonly TimeSpan GitMax = TimeSpan.FromMinutes(1);
    private static readonly Lazy<FreshSeeds> OfThisRun = new(() => SeedRunner.Number("PREDA_FIRST_SEED") is { } first
        ? new FreshSeeds(first, "from PREDA_FIRST_SEED")
        : Of(Root));

    public static FreshSeeds Current => OfThisRun.Value;

    public static string Root => RootOf(new DirectoryInfo(AppContext.BaseDirectory));

    /// <summary>The seeds of the commit that is checked out in a folder. Without a commit they begin at 1.</summary>
    public static FreshSeeds Of(string root) => TreeOf(root) is { } tree
        ? new FreshSeeds(Convert.ToUInt64(tree[..TreeDigits], 16), $"from tree {tree}")
        : new FreshSeeds(1, "because git names no commit here");

    /// <summary>What git prints; null if it fails or is not installed.</summary>
    public static string? Git(string root, params string[] arguments)
    {
        // With the folder named, git does not go on to a repository that the sources were merely unpacked in.
        var start = new ProcessStartInfo("git", ["--git-dir", Path.Combine(root, ".git"), "--work-tree", root, .. arguments])
        {
            WorkingDirectory = root,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        // A hook of git sets these for its own repository.
        foreach (string variable in start.Environment.Keys.Where(k => k.StartsWith("GIT_", StringComparison.Ordinal)).ToArray())
            start.Environment.Remove(variable);
        try
        {
            using Process git = Process.Start(start)!;
            if (git.WaitForExit(GitMax))
                return git.ExitCode == 0 ? git.StandardOutput.ReadToEnd().Trim() : null;
            git.Kill();
            throw new TimeoutException($"git did not answer within {GitMax}. Set PREDA_FIRST_SEED to run without it.");
        }
        catch (Win32Exception)
        {
            return null;
        }
    }

    private static string? TreeOf(string root) => Git(root, "rev-parse", "--verify", "HEAD^{tree}");

    private static string RootOf(DirectoryInfo folder)
        => folder.Parent is null || File.Exists(Path.Combine(folder.FullName, "Predastore.sln"))
            ? folder.FullName
            : RootOf(folder.Parent);
}
