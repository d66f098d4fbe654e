using System.Diagnostics;

namespace Predastore.Host.Tests.Deployment.Server;

public sealed class RootSecretSpecs
{
    [Theory]
    [InlineData(true, "", true)]
    [InlineData(true, " --anonymous", false)]
    [InlineData(false, "", false)]
    public async Task Generated_secret_should_be_printed_only_to_a_terminal(bool isTerminal, string flags, bool isPrinted)
    {
        using var server = new ServerRunner { IsTerminal = isTerminal };

        string secret = (await server.StartAsync($"server @/it's{flags}")).Self.Accounts[0].SecretAccessKey;

        Assert.Equal(isPrinted, (server.Out + server.Error).Contains(secret, StringComparison.Ordinal));
        Assert.Equal(flags is "" ? secret : "ROOT_PASSWORD", await ExportedSecretAsync(server.Out));
    }

    /// <summary>Runs the line of a guide that exports the secret.</summary>
    internal static async Task<string> ExportedSecretAsync(string guide)
    {
        string line = guide.Split('\n').Single(one => one.Contains("AWS_SECRET_ACCESS_KEY=", StringComparison.Ordinal));
        using Process shell = Process.Start(
            new ProcessStartInfo("sh", ["-c", $"{line}; printf %s $AWS_SECRET_ACCESS_KEY"]) { RedirectStandardOutput = true })!;
        return await shell.StandardOutput.ReadToEndAsync().WaitAsync(TimeSpan.FromSeconds(30));
    }
}
