using System.Net;
using System.Net.Sockets;
using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Host.Tests.Commands;

/// <summary>What <c>s3d server</c> makes of flags, variables and folders. No node runs.</summary>
public sealed class ServerCommandSpecs : FolderSpecs
{
    private static readonly LoopbackNetwork Network = LoopbackNetwork.Claim();

    private readonly Dictionary<string, string> _variables = [];
    private readonly string _host = Network.Host(1);
    private string _said = "";

    [Theory]
    [InlineData("", "", "data directory")]
    [InlineData("file", "", "is a file")]
    [InlineData("minio", "", "s3d admin migrate")]
    [InlineData("new", "S3D_IMPORT_MINIO=/none", "/none/.minio.sys/format.json does not exist")]
    [InlineData("minio/new --import-minio minio", "", "would be a bucket of MinIO")]
    [InlineData("minio/store", "", "minio/.predastore, which MinIO ignores")]
    [InlineData("minio/photos/below/store", "", "minio/photos would be a bucket of MinIO")]
    [InlineData("link/store", "", "minio/photos would be a bucket of MinIO")]
    [InlineData("new --metadata-dir minio/ssd", "", "would be a bucket of MinIO")]
    [InlineData("new --index-dir minio/ssd", "", "would be a bucket of MinIO")]
    [InlineData("single", "", "run 's3d server' with --import-minio")]
    [InlineData("drive{1...2}", "", "end the command line with --import-minio without a value")]
    [InlineData("drive{1...2} --import-minio drive1", "", "--import-minio without a value")]
    [InlineData("drive1 single --import-minio drive1", "", "omit this directory")]
    [InlineData("other", "", "contains PG_VERSION")]
    [InlineData("new new", "", "twice")]
    [InlineData("new --peer-port=7000", "", "opens no ports")]
    [InlineData("new", "S3D_PEER_PORT=65535", "from 1 to 65534")]
    [InlineData("http://a/d", "", "only host")]
    [InlineData("--metadata-dir ssd", "", "--join HOST for a witness")]
    [InlineData("--metadata-dir ssd --zone=a", "", "a witness has none")]
    [InlineData("new --metadata-dir new/ssd", "", "inside the data directory")]
    [InlineData("new --index-dir file", "", "is a file")]
    [InlineData("new", "S3D_ZONE=a/b", "S3D_ZONE: a zone name")]
    [InlineData("new --weight other=2", "", "not a data directory")]
    [InlineData("d{1...40} --weight=1000", "", "add up to 40000")]
    [InlineData("new --jason", "", "--jason")]
    [InlineData("minio --compat", "", "MinIO")]
    [InlineData("d{a...d}", "", "invalid range")]
    [InlineData("", "MINIO_VOLUMES=~/data", "only a shell")]
    [InlineData("", "MINIO_VOLUMES=#big,~/disk", "comment")]
    [InlineData("new", "MINIO_OPTS=--certs-dir", "the value is missing")]
    [InlineData("new", "S3D_CERTS_DIR=/none", "neither public.crt")]
    [InlineData("new --console-address=:0", "", "not an address")]
    [InlineData("new --metrics=9000", "", "is already in use")]
    [InlineData("new --access-log=/none/log", "", "/none does not exist")]
    [InlineData("new --tls-cert=c.pem", "", "--tls-key")]
    [InlineData("new --certs-dir other", "", "neither public.crt")]
    [InlineData("new", "MINIO_ROOT_USER=admin MINIO_ROOT_PASSWORD=short", "MINIO_ROOT_PASSWORD has 5 characters")]
    [InlineData("new", "S3D_ROOT_USER=admin", "S3D_ROOT_PASSWORD is missing")]
    [InlineData("new", "S3D_ROOT_USER=admin S3D_ROOT_PASSWORD_FILE=/none", "cannot read /none")]
    [InlineData("new", "S3D_BUCKETS=Big_Name", "Big_Name")]
    [InlineData("new", "MINIO_DEFAULT_BUCKETS=one:all", "not an access level")]
    [InlineData("new", "S3D_DIRECT_WRITES=no", "'on' or 'off'")]
    [InlineData("new", "S3D_DISK_RESERVE=5", "S3D_DISK_RESERVE")]
    [InlineData("new", "S3D_CORS_ORIGINS=app", "S3D_CORS_ORIGINS")]
    public async Task Bad_input_should_get_one_line_and_change_nothing(string words, string variables, string why)
    {
        const string Pair = "'drive1','drive2'";
        Temp.Write("file", "");
        Directory.CreateDirectory(Temp["minio/.minio.sys"]);
        Directory.CreateSymbolicLink(Temp["link"], Directory.CreateDirectory(Temp["minio/photos"]).FullName);
        foreach ((string drive, string set) in new[] { ("single", "'single'"), ("drive1", Pair), ("drive2", Pair) })
        {
            Directory.CreateDirectory(Temp[$"{drive}/.minio.sys"]);
            string format = $"{{'format':'xl','id':'{Guid.Empty}','xl':{{'this':'{drive}','sets':[[{set}]]}}}}";
            Temp.Write($"{drive}/.minio.sys/format.json", format.Replace('\'', '"'));
        }

        Directory.CreateDirectory(Temp["other"]);
        Temp.Write("other/PG_VERSION", "15");
        Temp.Write("other/private.key", "");
        foreach (string[] pair in variables.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(pair => pair.Split('=')))
            _variables[pair[0]] = pair[1];

        Assert.Contains(why, await RefusalAsync(words));
    }

    [Fact]
    public async Task Store_that_is_already_a_bucket_of_MinIO_should_start_with_a_warning()
    {
        Directory.CreateDirectory(Temp["d1"]);
        Directory.CreateDirectory(Temp["d2/.minio.sys"]);
        await StartAsync("d1/store d2/.predastore");
        Assert.DoesNotContain("as a bucket", _said);

        Directory.CreateDirectory(Temp["d1/.minio.sys"]);
        await StartAsync("d1/store d2/.predastore");

        Assert.Contains($"MinIO lists {Temp["d1/store"]} as a bucket", _said);
    }

    [Fact]
    public async Task Port_in_use_should_change_nothing()
    {
        using var other = new TcpListener(IPAddress.Parse(_host), 9001);
        other.Start();

        Assert.Contains("--console-address", await RefusalAsync($"new --console-address={_host}:9001"));
    }

    [Fact]
    public async Task Store_should_keep_its_keys_and_its_layout()
    {
        NodePlan first = await StartAsync("d{1...4}");
        byte[] master = File.ReadAllBytes(first.Self.MasterKeyFiles[0]);
        Assert.Contains(first.Self.Accounts[0].AccessKeyId, _said);
        Assert.Contains("a stolen disk can be decrypted", _said);
        NodePlan again = await StartAsync("d1 d2 d3 d4 --anonymous");

        Assert.Equal((2, 2, "us-east-1"), (again.Cluster.Rs.Data, again.Cluster.Rs.Parity, again.Cluster.Region));
        Assert.Equal(first.Self.Accounts, again.Self.Accounts);
        Assert.Equal(master, File.ReadAllBytes(again.Self.MasterKeyFiles[0]));
        Assert.DoesNotContain(first.Self.Accounts[0].AccessKeyId, _said);
        Assert.NotEqual(first.Self.Accounts, (await StartAsync("another")).Self.Accounts);
        Assert.Contains("was created on 4 directories", await RefusalAsync("d1 d2"));
        Assert.Contains("different stores", await RefusalAsync("d1 another"));
    }

    [Fact]
    public async Task Any_folder_should_give_back_the_note_and_all_keys()
    {
        NodePlan first = await StartAsync("d{1...3}");
        byte[] old = File.ReadAllBytes(first.Self.MasterKeyFiles[0]), newer = new byte[32];
        File.WriteAllBytes(Temp["d3/_predastore/master.key"], newer);
        File.WriteAllText(Temp["d2/_predastore/store"], "damaged");
        Directory.Delete(Temp["d1"], recursive: true);

        NodePlan again = await StartAsync("d{1...3}");
        Assert.Equal(first.Self.Accounts, again.Self.Accounts);
        Assert.Equal([.. old, .. newer], File.ReadAllBytes(again.Self.MasterKeyFiles[0]));
    }

    [Fact]
    public async Task Master_key_that_was_moved_away_should_not_come_back()
    {
        await StartAsync("d1 d2");
        File.Move(Temp["d1/_predastore/master.key"], Temp["key"]);
        Assert.Equal([Temp["key"]], (await StartAsync("d1 d2 --encryption-key-file key")).Self.MasterKeyFiles);
        Assert.Contains("d2/_predastore/master.key lets anyone who steals", _said);
    }

    [Fact]
    public async Task Master_key_in_another_place_should_never_be_made_twice()
    {
        await StartAsync("data --encryption-key-file key");

        Assert.False(File.Exists(Temp["data/_predastore/master.key"]));
        Assert.Contains("is missing", await RefusalAsync("data"));
        Assert.Contains("is missing", await RefusalAsync("data --encryption-key-file wrong"));
    }

    [Fact]
    public async Task Variables_of_MinIO_should_count_or_be_named()
    {
        _variables["MINIO_ROOT_USER"] = "minioadmin";
        _variables["MINIO_ROOT_PASSWORD_FILE"] = Temp.Write("secret", "minioadmin\n");
        _variables["MINIO_VOLUMES"] = Temp["data"];
        _variables["MINIO_BROWSER"] = "off";
        _variables["MINIO_DOMAIN"] = "minio";
        _variables["MINIO_API_CORS_ALLOW_ORIGIN"] = "https://a.example.com,https://b.example.com";
        _variables["MINIO_NOTIFY_KAFKA_ENABLE"] = "on";
        _variables["MINIO_NOTIFY_KAFKA_TOPIC_OTHER"] = "events";

        NodePlan node = await StartAsync("");

        Assert.Equal(
            ("minioadmin", null, null), (node.Self.Accounts[0].SecretAccessKey, node.Self.Ports.Console, node.Self.Ports.Https));
        Assert.Equal(["minio"], node.Of(NodeSetting.Domains));
        Assert.Equal(["https://a.example.com", "https://b.example.com"], node.Of(NodeSetting.CorsOrigins));
        Assert.Contains("is well known", _said);
        Assert.Contains("is refused: notify_kafka: MINIO_NOTIFY_KAFKA_BROKERS is missing", _said);
        Assert.Contains("warning: MINIO_NOTIFY_KAFKA_TOPIC_OTHER has no effect in Predastore", _said);
    }

    private async Task<string> RefusalAsync(string words)
    {
        string[] before = Files();
        Assert.Null(await RunAsync(words));
        Assert.Matches(@"\As3d: [^\n]+\n\z", _said);
        Assert.Equal(before, Files());
        return _said;

        string[] Files() => [.. Directory.GetFileSystemEntries(Temp.Path, "*", SearchOption.AllDirectories).Order()];
    }

    private async Task<NodePlan> StartAsync(string words)
        => await RunAsync(words) ?? throw new InvalidOperationException(_said);

    // Words that are no flags are names in the test's folder.
    private async Task<NodePlan?> RunAsync(string words)
    {
        using var runner = new CommandRunner();
        foreach ((string name, string value) in _variables)
            runner.Environment[name] = value;
        IEnumerable<string> args = words.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(word => word[0] == '-' || word.Contains("://") ? word : Temp[word]);
        Task<int> running = runner.RunAsync(["server", .. args, "--address", $"{_host}:9000"]);
        while (!running.IsCompleted && !runner.HasSaid("To try it"))
            await Task.WhenAny(running, Task.Delay(5));
        runner.Stop();
        int code = await running;
        _said = $"{runner.Error}{runner.Out}";
        return code == 0 ? runner.Launcher.Nodes.Single().Plan : null;
    }
}
