using System.Diagnostics;
using System.Text.RegularExpressions;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Manual;
using Predastore.Cluster.Tests.Migration;
using Predastore.Shards.Transport;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Clients;

/// <summary>Real clients behind real proxies, with the configurations of docs/guides/tls.md.</summary>
public sealed class ProxySpecs(ITestOutputHelper output) : OneServerSpecs
{
    private const string Probe = "type $0 delta-python && python3 -c 'import boto3' "
        + "&& cd \"$JS_PACKAGES-2/node_modules/aws-sdk\" && cd \"$JS_PACKAGES/node_modules/@aws-sdk/s3-request-presigner\"";

    private static readonly (string Name, string Interpreter, string Script)[] Clients =
    [
        ("delta", "delta-python", "delta_round.py"), ("js-2", "node", "js_v2_round.mjs"), ("js-3", "node", "js_round.mjs"),
        ("boto3", "python3", "boto3_round.py"),
    ];

    private string Address => $"{_server.Host}:8443";

    [SkippableTheory]
    [InlineData("nginx", "-p \"$PWD\" -e stderr -c nginx.conf")]
    [InlineData("haproxy", "-db -f haproxy.cfg")]
    [InlineData("caddy", "run")]
    [InlineData("traefik", "--configFile traefik.yml")]
    public async Task Clients_should_work_through_each_proxy_of_the_manual(string proxy, string arguments)
    {
        await _server.StartAsync(_server["data"]);
        (int missing, string why) = await ClientSpecs.RunAsync("bash", ["-c", Probe, proxy], _server[""], Variables(proxy));
        Skip.If(missing != 0, $"A proxy or client is missing; scripts/clients.sh fetches them: {why}");
        await _server.TypeAsync("admin public-access set --acls honour");
        using var ca = DevelopmentCa.Create("proxies");
        IssuedCertificate issued = ca.IssueNode(1, [_server.Host]);
        Write("ca.pem", ca.CertificatePem);
        Write("s3.crt", issued.CertificatePem);
        Write("s3.key", issued.KeyPem);
        Write("s3.pem", $"{issued.CertificatePem}\n{issued.KeyPem}\n");
        Write("haproxy.cfg", FromManual("haproxy"));

        // The additions only keep the proxies from the directories and ports of the machine, and from the internet.
        string paths = string.Concat("client_body proxy fastcgi uwsgi scgi".Split(' ').Select(kind => $"{kind}_temp_path tmp;"));
        Write("nginx.conf", $"daemon off; master_process off; pid pid; events {{}} http {{ access_log off; {paths}\n"
            + $"{FromManual("nginx")} }}");
        Write("Caddyfile", $"{{\nadmin off\nauto_https off\nhttps_port 8443\ndefault_bind {_server.Host}\n}}\n"
            + FromManual("caddyfile"));
        Write("traefik.yml", FromManual("yaml\n# traefik.yml") + "global: { checkNewVersion: false, sendAnonymousUsage: false }");
        Write("s3.yml", FromManual("yaml\n# /etc/traefik/s3.yml"));

        await WithProxyAsync(proxy, arguments, () => RunClientsAsync(proxy));

        Assert.DoesNotContain("refused a request", _server.Process.Tail);
    }

    // The configuration that people have for MinIO, with plain HTTP, and the manual's line for refused uploads.
    [SkippableFact]
    public async Task HAProxy_should_keep_a_node_in_service_and_its_clients_in_step()
    {
        OtherStore.Program("haproxy");
        await _server.StartAsync(_server["data"]);
        string node = $"server node {_server.Host}:9000 check inter 100ms fall 1";
        Write("haproxy.cfg", $$"""
            global
                stats socket {{_server["stats"]}}
            defaults
                mode http
                timeout connect 5s
                timeout client 1m
                timeout server 1m
            listen live
                bind {{Address}}
                option httpchk /minio/health/live
                {{FromManual("haproxy").Split('\n').Single(line => line.Contains("Connection close"))}}
                {{node}}
            backend bare
                option httpchk
                {{node}}

            """);
        string[] words = [Path.Combine(AppContext.BaseDirectory, "Clients", "haproxy_round.py"), $"http://{Address}"];

        await WithProxyAsync("haproxy", "-db -f haproxy.cfg", async () =>
        {
            (int code, string said) = await ClientSpecs.RunAsync("python3", words, _server[""], Variables("haproxy"));
            Assert.True(code == 0, $"{said}\n{Logs("haproxy")}");
        });
    }

    private async Task WithProxyAsync(string name, string arguments, Func<Task> use)
    {
        Write("proxy.log", "");
        string command = $"XDG_CONFIG_HOME=$PWD XDG_DATA_HOME=$PWD exec {name} {arguments} > proxy.log 2>&1";
        using Process proxy = Process.Start(new ProcessStartInfo("bash", ["-c", command])
        {
            WorkingDirectory = _server[""],
            Environment = { ["PATH"] = Variables(name)["PATH"] },
        })!;
        try
        {
            await use();
        }
        finally
        {
            proxy.Kill(entireProcessTree: true);
            await proxy.WaitForExitAsync().WaitAsync(OneServer.Limit);
        }
    }

    private async Task RunClientsAsync(string name)
    {
        await Poll.UntilAsync(IsReadyAsync, OneServer.Limit, () => Logs(name), TimeSpan.FromMilliseconds(200));
        using AmazonS3Client s3 = _server.Client();
        string tables = $"round-{name}-delta";
        await s3.PutBucketAsync(tables);
        foreach ((string client, string interpreter, string script) in Clients)
        {
            string[] words = [$"S3_VIA={name}", interpreter, Path.Combine(AppContext.BaseDirectory, "Clients", script)];
            (int code, string said) = await ClientSpecs.RunAsync("env", words, _server[""], Variables($"{name}-{client}"));
            Assert.True(code == 0, $"{client} through {name} ended with {code}:\n{said}\n{Logs(name)}");
            output.WriteLine($"{client} works through {name}");
        }

        // The table was large enough for a multipart upload.
        ListObjectsResponse files = await s3.ListObjectsAsync(tables);
        Assert.Contains(files.S3Objects, file => file.ETag.Contains('-'));
    }

    private string Logs(string name) => $"{name}:\n{File.ReadAllText(_server["proxy.log"])}\n{_server.Process.Tail}";

    private async Task<bool> IsReadyAsync()
    {
        using var http = new HttpClient(new TrustedHttp(_server["ca.pem"]).CreateHandler());
        try
        {
            using HttpResponseMessage response = await http.GetAsync(new Uri($"https://{Address}/_/health/ready"));
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private string FromManual(string opening)
    {
        string block = PageRunner.Read("guides/tls.md").Split($"```{opening}\n")[1].Split("```")[0];
        return Regex.Replace(block, @":?\b443\b", Address).Replace("s3.example.com", _server.Host)
            .Replace("10.0.0.11", _server.Host).Replace("/etc/ssl", _server[""]).Replace("/etc/traefik", _server[""]);
    }

    private void Write(string name, string text) => File.WriteAllText(_server[name], text);

    private Dictionary<string, string> Variables(string client)
        => new(ClientSpecs.Environment(new Uri($"https://{Address}"), _server["ca.pem"], client, _server[""]))
        {
            ["AWS_ACCESS_KEY_ID"] = OneServer.User,
            ["AWS_SECRET_ACCESS_KEY"] = OneServer.Password,
            ["AWS_EC2_METADATA_DISABLED"] = "true",
            ["SSL_CERT_FILE"] = _server["ca.pem"],
            ["NO_PROXY"] = _server.Host,
            ["no_proxy"] = _server.Host,
        };
}
