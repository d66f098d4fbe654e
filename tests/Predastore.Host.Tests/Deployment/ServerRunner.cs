using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Host.Tests.Commands;
using Predastore.Shards.Transport;
using Predastore.Testing;

namespace Predastore.Host.Tests.Deployment;

/// <summary>Runs command lines with a fake node. In their words, @ stands for a temporary directory.</summary>
internal sealed class ServerRunner : IDisposable
{
    private readonly LoopbackNetwork _network = LoopbackNetwork.Claim();

    public ServerRunner() => Variables["S3D_ADDRESS"] = $"{Host}:9100";

    public string Host => _network.Host(1);

    public TempFolder Temp { get; } = new();

    public Dictionary<string, string> Variables { get; } = [];

    public bool IsTerminal { get; set; }

    public string Out { get; private set; } = "";

    public string Error { get; private set; } = "";

    public async Task<NodePlan> StartAsync(string words)
        => await RunAsync(words) ?? throw new InvalidOperationException(Error);

    /// <summary>Returns null if the command has started no node.</summary>
    public async Task<NodePlan?> RunAsync(string words)
    {
        using var runner = new CommandRunner { IsTerminal = IsTerminal };
        foreach ((string name, string value) in Variables)
            runner.Environment[name] = Resolve(value);
        Task<int> running = runner.RunAsync([.. words.Split(' ').Select(Resolve)]);
        await Poll.UntilAsync(() => running.IsCompleted || runner.HasSaid("ready"), TimeSpan.FromSeconds(60));
        runner.Stop();
        await running;
        (Out, Error) = (runner.Out.ToString(), runner.Error.ToString());
        return runner.Launcher.Nodes.SingleOrDefault()?.Plan;
    }

    public void WriteCertificate(string directory)
    {
        using var ca = DevelopmentCa.Create("test");
        IssuedCertificate issued = ca.IssueNode(1, []);
        Directory.CreateDirectory(Temp[directory]);
        Temp.Write($"{directory}/public.crt", issued.CertificatePem);
        Temp.Write($"{directory}/private.key", issued.KeyPem);
    }

    public void Dispose()
    {
        Temp.Dispose();
        _network.Dispose();
    }

    private string Resolve(string text) => text.Replace("@", Temp.Path, StringComparison.Ordinal);
}
