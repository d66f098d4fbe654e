namespace Predastore.Host.Files;

/// <summary>How people type this program.</summary>
internal static class ThisProgram
{
    /// <summary><c>s3d</c> if the shell finds it, else its path, or the call through <c>dotnet</c>.</summary>
    public static string Name { get; } = Find(Environment.ProcessPath, Environment.GetEnvironmentVariable("PATH"));

    internal static string Find(string? process, string? searched)
    {
        if (process is null || Path.GetFileNameWithoutExtension(process) == "dotnet")
            return "dotnet " + Path.Combine(AppContext.BaseDirectory, "s3d.dll");
        string file = Path.GetFileName(process);
        string? found = (searched ?? "").Split(Path.PathSeparator).Where(folder => folder.Length > 0)
            .Select(folder => Path.Combine(folder, file)).FirstOrDefault(File.Exists);
        return found is not null && Real(found) == Real(process) ? file : process;
    }

    // The package puts a link into /usr/bin.
    private static string Real(string path) => File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path;
}
