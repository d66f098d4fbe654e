using System.Text;
using Predastore.Host.Commands;
using Predastore.Host.Config;
using Predastore.Host.Tests.Deployment;
using Predastore.Testing;

namespace Predastore.Host.Tests.Commands;

/// <summary>Every write to a terminal that has been closed fails.</summary>
public sealed class ClosedTerminalSpecs : IDisposable
{
    private static readonly TimeSpan Limit = WaitLimit.Seconds(60);

    private readonly CommandRunner _runner = new();
    private readonly ServerRunner _server = new();

    public void Dispose()
    {
        _runner.Dispose();
        _server.Dispose();
    }

    [Fact]
    public async Task Server_should_stop_in_order_if_it_cannot_print_that_it_is_ready()
    {
        using var terminal = new ClosedTerminal("ready");
        Task<int> running = RunAsync(terminal, "server", "--address", $"{_server.Host}:9100", _server.Temp["d"]);

        await Poll.UntilAsync(() => terminal.IsClosed || running.IsCompleted, Limit);
        _runner.Stop();

        Assert.Equal((0, true), (await running, terminal.IsClosed));
    }

    [Fact]
    public async Task Error_that_cannot_be_printed_should_keep_its_exit_code()
    {
        using var terminal = new ClosedTerminal("");

        Assert.Equal((int)ExitCode.Usage, await RunAsync(terminal, "server", "--verbose"));
    }

    private Task<int> RunAsync(TextWriter terminal, params string[] args)
        => CommandLine.RunAsync(args, _runner.Context with { Out = terminal, Error = terminal }).WaitAsync(Limit);

    private sealed class ClosedTerminal(string firstLost) : TextWriter
    {
        private volatile bool _isClosed;

        public bool IsClosed => _isClosed;

        public override Encoding Encoding => Encoding.UTF8;

        public override void Write(string? value)
        {
            if (_isClosed |= value!.StartsWith(firstLost, StringComparison.Ordinal))
                throw new IOException("Input/output error");
        }
    }
}
