using System.Diagnostics;
using System.Text.RegularExpressions;
using Predastore.Testing;

namespace Predastore.Host.Tests.Deploy;

/// <summary>Renders the chart with the real <c>helm</c>, as the release <c>s3</c>.</summary>
internal static class Helm
{
    /// <summary>Renders without an API server. Returns the manifests, or the error.</summary>
    public static Task<string> RenderAsync(string values, int exitCode = 0)
        => TemplateAsync(exitCode, "--set", $"generateSecretsOffline=true,{values}");

    /// <summary>The entries of all secrets. One that is in two secrets must have the same content in both.</summary>
    public static Dictionary<string, byte[]> SecretEntries(string manifests)
        => Regex.Matches(manifests, @"\ndata:(?:\n  (.+))+").SelectMany(data => data.Groups[1].Captures)
            .Select(line => line.Value).Distinct().Select(line => line.Split(": "))
            .ToDictionary(entry => entry[0], entry => Convert.FromBase64String(entry[1]));

    public static void WriteSecrets(TempFolder temp, string manifests)
    {
        foreach ((string name, byte[] content) in SecretEntries(manifests))
        {
            File.WriteAllBytes(temp[name], content);
            File.SetUnixFileMode(temp[name], UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
    }

    /// <summary>The manifests that one template has rendered.</summary>
    public static string From(string template, string manifests) => string.Concat(manifests.Split("\n---")
        .Where(one => one.Contains($"# Source: predastore/templates/{template}.yaml\n", StringComparison.Ordinal)));

    public static async Task<string> TemplateAsync(int exitCode, params string[] flags)
    {
        string? helm = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .Select(folder => Path.Combine(folder, "helm")).FirstOrDefault(File.Exists);
        Skip.If(helm is null, "helm is not on the PATH; scripts/clients.sh fetches it");
        using var home = new TempFolder();
        var start = new ProcessStartInfo(helm, ["template", "s3", "deploy/helm/predastore", "--kube-version=1.30.0", .. flags]);

        // Helm must not find the developer's own Kubernetes cluster.
        start.Environment.Clear();
        start.Environment["HOME"] = home.Path;
        start.Environment["PATH"] = Environment.GetEnvironmentVariable("PATH");
        start.WorkingDirectory = Checkout.Root;
        return (await ExternalProgram.RunAsync(start)).Require(exitCode);
    }
}
