using System.Diagnostics;
using System.Text.RegularExpressions;
using Predastore.Testing;

namespace Predastore.Host.Tests.Deploy;

/// <summary>Runs the script of a node's pod up to the start of <c>s3d</c>, with one directory for all its mounts.</summary>
internal static class NodeScript
{
    /// <summary>Returns the command line of <c>s3d</c>, or the error. The volumes are in <c>disks</c> of the directory.</summary>
    public static async Task<string> RunAsync(TempFolder temp, string manifests, int ordinal, int exitCode = 0)
    {
        Helm.WriteSecrets(temp, manifests);
        string pod = Helm.From("statefulset", manifests);
        string script = Regex.Match(pod, @"(?s)- \|\n(.*run_node)\n").Groups[1].Value.Replace("$$", "$");
        script = Regex.Replace(script, "/etc/predastore(-settings)?|(?<!sys)/tmp|(?=/disks/)", temp.Path);
        var start = new ProcessStartInfo("bash", ["-c", script.Replace("exec s3d", "echo -n")]);
        start.Environment["NODE"] = $"{ordinal}";
        foreach (Match variable in Regex.Matches(pod, "{name: ([A-Z_]+), value: \"(.*)\"}"))
            start.Environment[variable.Groups[1].Value] = variable.Groups[2].Value;
        return (await ExternalProgram.RunAsync(start)).Require(exitCode).Replace(temp["disks"], "/disks");
    }
}
