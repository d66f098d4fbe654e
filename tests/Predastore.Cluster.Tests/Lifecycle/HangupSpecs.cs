using System.Diagnostics;
using System.Globalization;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Lifecycle;

/// <summary>What SIGHUP and SIGQUIT do to a node, with a terminal and without one.</summary>
public sealed class HangupSpecs(ITestOutputHelper output)
{
    // A process inherits ignored signals: nohup ignores SIGHUP, and a script's background job ignores SIGQUIT.
    private const string DefaultSignals = "--default-signal=HUP,QUIT";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    [Fact]
    public async Task Hangup_without_a_terminal_should_end_nobody_and_quit_should_stop_in_order()
    {
        // setsid takes away the terminal from which the tests may have been started.
        ClusterShape shape = ClusterShape.One with { Prefix = ["setsid", "env", DefaultSignals] };
        await ServerHosts.RunAsync(shape, output, async cluster =>
        {
            Signals.Send(cluster[1].Pid, Signals.Hangup);
            await Wait.UntilAsync(() => cluster.HasLogged(1, "SIGHUP is ignored"), Patience, "the node says what SIGHUP does");
            await cluster.WaitReadyAsync(1);

            Signals.Send(cluster[1].Pid, Signals.Quit);
            await cluster[1].WaitForExitAsync();
            Assert.Equal(0, cluster[1].ExitCode);
            Assert.Contains("stopping", cluster.LogOf(1));
        });
    }

    [SkippableFact]
    public async Task Terminal_that_is_closed_should_stop_a_node_in_order()
    {
        Skip.IfNot(
            await S3dProcess.CanRunAsync(["script", "--version"]), "this machine has no program 'script', which makes terminals");
        using ServerHosts cluster = await ServerHosts.CreateAsync(ClusterShape.One, output);
        string code = cluster.Files["exit-code"], pid = cluster.Files["pid"];

        // What a shell does whose terminal is closed: it hands the signal on to its jobs.
        string inside = $"{S3dProcess.ShellCommand} {string.Join(' ', cluster.Files.NodeArgs(1))} & p=$!; "
            + $"echo $p > {pid}; trap \"kill -HUP $p\" HUP; wait $p; wait $p; echo $? > {code}";
        using Process terminal = Process.Start(new ProcessStartInfo("env", [DefaultSignals, "script", "-qc", inside, "/dev/null"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment = { ["SHELL"] = "/bin/sh" },
        })!;
        _ = terminal.StandardOutput.ReadToEndAsync();
        try
        {
            HttpClient http = cluster.Http(1);
            await Wait.UntilAsync(() => http.SaysReadyAsync(cluster.Url(1)), Patience, "the node in the terminal is ready");
            terminal.Kill();
            await Wait.UntilAsync(() => File.Exists(code) && File.ReadAllText(code).Length > 0, Patience, "the node has ended");
            Assert.Equal("0", File.ReadAllText(code).Trim());
        }
        finally
        {
            terminal.Kill();
            if (!File.Exists(code))
                Signals.Send(int.Parse(File.ReadAllText(pid), CultureInfo.InvariantCulture), Signals.Kill);
        }
    }
}
