using System.Diagnostics;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Links;

/// <summary>Delays what one host on a bridge sends to the others, with <c>delay.c</c>. Clients reach it without delay.</summary>
internal sealed class PacketDelay : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private readonly Process _relay;

    private PacketDelay(string[] command) => _relay = Process.Start(
        new ProcessStartInfo(command[0], command[1..]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;

    public static Task<bool> CompileAsync(string program)
        => S3dProcess.CanRunAsync(["cc", "-O2", "-o", program, Path.Combine(AppContext.BaseDirectory, "Links", "delay.c")]);

    /// <param name="program">From <see cref="CompileAsync"/>.</param>
    /// <param name="enter">Runs a program on the host.</param>
    /// <param name="address">That of the host.</param>
    /// <param name="others">The subnet of the other hosts.</param>
    /// <param name="delayMs">In one direction.</param>
    public static async Task<PacketDelay> StartAsync(
        string program, IReadOnlyList<string> enter, string address, string others, int delayMs)
    {
        var delay = new PacketDelay([.. enter, program, $"{delayMs}"]);
        Assert.Equal("ready", await delay._relay.StandardOutput.ReadLineAsync().WaitAsync(Limit));
        await NetworkNamespace.RunAsync(enter, $"""
            for device in all tests; do echo 0 > /proc/sys/net/ipv4/conf/$device/rp_filter; done
            ip link set far up txqueuelen 20000
            ip route add {others} dev far src {address}
            """);
        return delay;
    }

    public void Dispose()
    {
        _relay.StandardInput.Close();
        _relay.WaitForExit(Limit);
        _relay.Dispose();
    }
}
