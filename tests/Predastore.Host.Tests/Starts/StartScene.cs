using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Predastore.Host.Config;
using Predastore.Host.Deployment.ClusterFiles;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Setup;
using Predastore.Host.Tests.Commands;
using Predastore.Host.Tests.Config;
using Predastore.Host.Tests.Deployment;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Testing;

namespace Predastore.Host.Tests.Starts;

/// <summary>
/// Plays the steps of one recorded start, with fake nodes. In their text, @ is a temporary directory, %1 to %9 are loopback
/// addresses, and | ends a line of a file.
/// <code>
/// write NAME TEXT       writes a file
/// certificate DIR       writes public.crt and private.key
/// occupy ADDRESS        listens on a TCP port
/// cluster TEXT          writes @/cluster.toml with three nodes and more lines; @/certs and @/master.key are its files
/// store                 creates a single server in @/d
/// member                turns it into a cluster of one host, at %1
/// joined KIND PORT TEXT makes that host one that has joined a node with a cluster file of this transport and these settings
/// share TEXT            stores shared settings, for @/d or else for node 1 of the cluster file
/// run [NAME=VALUE ...] WORDS
/// </code>
/// </summary>
internal sealed partial class StartScene : IDisposable
{
    private static readonly Guid Store = Guid.NewGuid();

    private readonly ServerRunner _server = new();
    private readonly LoopbackNetwork _network = LoopbackNetwork.Claim();
    private readonly List<TcpListener> _occupied = [];
    private string[] _outcome = [];

    private TempFolder Temp => _server.Temp;

    /// <summary>Returns the outcome of the last run, which begins with "started" or with the exit code.</summary>
    public async Task<string[]> PlayAsync(IEnumerable<string> steps)
    {
        foreach (string[] step in steps.Select(line => Resolve(line).Split(' ', 2)))
            await PlayAsync(step[0], step.ElementAtOrDefault(1) ?? "");
        return [.. _outcome.Select(line => line.Replace(Temp.Path, "@").Replace(_network.Prefix, "%")
            .Replace(Environment.CurrentDirectory, "CWD"))];
    }

    public void Dispose()
    {
        _occupied.ForEach(port => port.Dispose());
        _server.Dispose();
        _network.Dispose();
    }

    private static string Lines(string text) => text.Replace('|', '\n') + "\n";

    [GeneratedRegex("""("[^"]*"|\S)+""")]
    private static partial Regex Word();

    [GeneratedRegex("^[A-Z0-9_]+=")]
    private static partial Regex Variable();

    private string Resolve(string text) => Regex.Replace(text.Replace("@/", Temp.Path + "/"), @"%(?=\d)", _network.Prefix);

    private async Task PlayAsync(string verb, string rest)
    {
        string[] words = rest.Split(' ', 3);
        switch (verb)
        {
            case "write":
                Temp.Write(words[0], Lines(rest[words[0].Length..].TrimStart()));
                break;
            case "certificate":
                _server.WriteCertificate(rest);
                break;
            case "occupy":
                _occupied.Add(new TcpListener(IPEndPoint.Parse(rest)));
                _occupied[^1].Start();
                break;
            case "cluster":
                WriteCluster(rest);
                break;
            case "store":
                await RunAsync(Resolve("server @/d"));
                Identify("d/_predastore/disk", IdentityKind.Storage);
                Identify("d/_predastore/node-1/db", IdentityKind.Replica);
                break;
            case "member":
                await RunAsync(Resolve("server @/d --advertise %1"));
                Assert.Equal("started", _outcome[0]);
                break;
            case "joined":
                Join(Enum.Parse<TransportChoice>(words[0], ignoreCase: true), int.Parse(words[1]), Lines(words[2]));
                break;
            case "share":
                Share(new SharedSettings(Lines(rest), Temp["shared/settings.toml"], "shared"));
                break;
            default:
                Assert.Equal("run", verb);
                await RunAsync(rest);
                break;
        }
    }

    private void WriteCluster(string more)
    {
        string plain = Sample.Three.Replace("127.9.9.", _network.Prefix);
        new CertificateFolder(Temp["certs"]).Fill(ClusterFile.Parse(plain, "plain.toml"), TimeProvider.System);
        MasterKeyFile.Create(Temp["master.key"]);
        Directory.CreateDirectory(Temp["node-1"]);
        Temp.Write("cluster.toml", $"{plain}\n{Lines(more)}");
    }

    private void Identify(string directory, IdentityKind kind) => IdentityFile.Write(
        new FileDisk(), Directory.CreateDirectory(Temp[directory]).FullName, new(Store, kind, 1, Guid.NewGuid(), 0, 1));

    private void Change(Func<MemberState, MemberState> change)
    {
        string[] data = [Temp["d"]];
        MemberState state = MemberDirectories.StateIn(data[0]) ?? StoreInput.StateOf(HostDirectories.Read(data, null), null);
        new MemberDirectories(data).Create(change(state));
    }

    private void Join(TransportChoice transport, int plainReadsPort, string toml) => Change(state =>
    {
        byte[] keys = File.ReadAllBytes(Temp["d/_predastore/master.key"]);
        ClusterFile file = ClusterFile.Parse(Sample.Three.Replace("127.9.9.", _network.Prefix), "cluster.toml");
        var terms = new JoinTerms(2, "files", toml, transport, plainReadsPort == 0 ? null : plainReadsPort);
        return state with
        {
            Secrets = (ClusterSecrets.Decrypt(state.Secrets, keys)! with { Accounts = file.Auths }).Encrypt(keys),
            Definition = state.Definition with
            {
                Members = [state.Self, FileMembers.Of(file)[1]],
                Import = new FileImport(Store, [], [], terms),
                Settings = SharedSettings.None,
            },
        };
    });

    private void Share(SharedSettings settings)
    {
        if (Directory.Exists(Temp["d"]))
        {
            Change(state => state with { Definition = state.Definition with { Settings = settings } });
            return;
        }

        Identify("node-1/disk-1", IdentityKind.Storage);
        ClusterDefinition listed = FileMembers.DefinitionOf(ClusterFile.Load(Temp["cluster.toml"]), "id");
        FileMemberState.Write(
            Temp["node-1"], new MemberState(1, listed with { Settings = settings, Import = new FileImport(Store, [], []) }));
    }

    private async Task RunAsync(string line)
    {
        using var runner = new CommandRunner();
        string[] words = [.. Word().Matches(line).Select(word => word.Value.Replace("\"", "").Replace('^', '"'))];
        string[] variables = [.. words.TakeWhile(word => Variable().IsMatch(word))];
        string[] usual = [$"S3D_ADDRESS={_network.Prefix}1:9100", "S3D_ROOT_USER=admin", "S3D_ROOT_PASSWORD=long-enough"];
        foreach (string[] pair in usual.Concat(variables).Select(variable => variable.Split('=', 2)))
            runner.Environment[pair[0]] = pair[1];
        foreach (string unset in runner.Environment.Where(pair => pair.Value == "(unset)").Select(pair => pair.Key).ToArray())
            runner.Environment.Remove(unset);

        Task<int> running = runner.RunAsync(words[variables.Length..]);
        await Poll.UntilAsync(() => running.IsCompleted || runner.HasSaid("ready\n"), TimeSpan.FromSeconds(60));
        runner.Stop();
        int code = await running;
        string[] errors = [.. Said(runner.Error).Select(text => $"stderr: {text}")];
        _outcome = code != 0 || runner.Launcher.Nodes.IsEmpty
            ? [$"exit {code}", .. errors, .. Said(runner.Out).Where(text => !text.StartsWith("master key: "))]
            : ["started", .. errors, .. StartFacts.Of([.. runner.Launcher.Nodes], Said(runner.Out))];

        // The limit of open files differs between machines.
        static string[] Said(StringWriter output) => [.. $"{output}".Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Where(text => !text.Contains("files and sockets"))];
    }
}
