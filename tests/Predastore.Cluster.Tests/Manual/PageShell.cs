using System.Diagnostics;
using System.Globalization;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing.Disk;

namespace Predastore.Cluster.Tests.Manual;

/// <summary>
/// A reader's terminal: one bash process in an empty directory, so that variables, functions and background jobs last from one
/// command to the next. <c>s3d</c> is the program that was built for the tests.
/// </summary>
internal sealed class PageShell : IDisposable
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    // The shell leads its own process group and kills it when its input ends, so no server outlives even a crashed test host.
    private const string Prelude = """
        exec 2>/dev/null
        trap 'kill -KILL -- -$$' EXIT
        set -E -o pipefail
        trap 'step_exit_code=$?' ERR
        """;

    private static readonly string[] ForeignVariables = ["AWS_", "MINIO_", "S3D_", "ENCRYPTION_KEY_FILE"];

    private readonly TemporaryFolder _root = new();
    private readonly Process _bash;
    private int _scripts;

    public PageShell()
    {
        Folder = Directory.CreateDirectory(Path.Combine(_root.Path, "work")).FullName;
        string bin = Directory.CreateDirectory(Path.Combine(_root.Path, "bin")).FullName, s3d = Path.Combine(bin, "s3d");
        File.WriteAllText(s3d, $"#!/bin/sh\nexec {S3dProcess.ShellCommand} \"$@\"\n");
        File.SetUnixFileMode(s3d, UnixFileMode.UserRead | UnixFileMode.UserExecute);

        var start = new ProcessStartInfo("setsid", ["bash", "--norc"])
        {
            WorkingDirectory = Folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        foreach (string name in start.Environment.Keys.Where(IsForeign).ToArray())
            start.Environment.Remove(name);
        string clients = TestVariables.Clients;
        start.Environment["PATH"] = $"{bin}:{start.Environment["PATH"]}:{clients}/bin:{clients}/python/bin";
        start.Environment["PYTHONPATH"] = Path.Combine(clients, "python");
        // Without cached bytecode, each call of the AWS CLI compiles it again.
        start.Environment["PYTHONDONTWRITEBYTECODE"] = "";
        start.Environment["PYTHONPYCACHEPREFIX"] = Path.Combine(clients, "bytecode");
        start.Environment["AWS_CONFIG_FILE"] = Path.Combine(_root.Path, "aws-config");
        start.Environment["AWS_SHARED_CREDENTIALS_FILE"] = Path.Combine(_root.Path, "aws-credentials");
        start.Environment["AWS_EC2_METADATA_DISABLED"] = "true";
        start.Environment["AWS_MAX_ATTEMPTS"] = "1";
        start.Environment["DOTNET_gcServer"] = "0";
        _bash = Process.Start(start)!;
        _bash.StandardInput.WriteLine(Prelude);

        static bool IsForeign(string name) => name.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase)
            || ForeignVariables.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal));
    }

    /// <summary>The directory in which the shell starts.</summary>
    public string Folder { get; }

    /// <summary>Runs commands to their end. The exit code is that of the last command that failed, or 0.</summary>
    public async Task<(int ExitCode, string Output)> RunAsync(string commands)
    {
        (int exitCode, string outputFile) = await SourceAsync(commands, ";");
        return (exitCode, await File.ReadAllTextAsync(outputFile));
    }

    /// <summary>Starts commands as if in a second terminal, and returns the file that receives their output.</summary>
    public async Task<string> StartAsync(string commands) => (await SourceAsync(commands, "&")).OutputFile;

    public void Dispose()
    {
        _bash.Kill(entireProcessTree: true);
        _bash.WaitForExit(Limit);
        _bash.Dispose();
        var logs = new LogCheck();
        string[] files = [.. Directory.GetFiles(_root.Path, "*.out"), .. Directory.GetFiles(Folder, "*.log")];
        foreach (string line in files.SelectMany(File.ReadLines))
            logs.Read(line);
        _root.Dispose();
        logs.AssertClean();
    }

    private async Task<(int ExitCode, string OutputFile)> SourceAsync(string commands, string terminator)
    {
        string script = Path.Combine(_root.Path, $"step-{++_scripts}"), outputFile = script + ".out";
        await File.WriteAllTextAsync(script, commands);
        await File.WriteAllTextAsync(outputFile, "");
        await _bash.StandardInput.WriteLineAsync(
            $"step_exit_code=0; source '{script}' >>'{outputFile}' 2>&1 </dev/null {terminator} echo $step_exit_code");
        Task<string?> exitCode = _bash.StandardOutput.ReadLineAsync();
        if (await Task.WhenAny(exitCode, Task.Delay(Limit)) != exitCode || await exitCode is not { } line)
            throw new TimeoutException($"These commands did not finish:\n{commands}\n{await File.ReadAllTextAsync(outputFile)}");
        return (int.Parse(line, CultureInfo.InvariantCulture), outputFile);
    }
}
