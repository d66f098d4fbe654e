using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.Clients;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;

namespace Predastore.Cluster.Tests.Events;

/// <summary>A Predastore or a real MinIO, which the real <c>mc</c> knows as <c>store</c>.</summary>
internal sealed class ScriptedStore : IDisposable
{
    private readonly string _mc = OtherStore.Program("minio-mc");
    private readonly OneServer _server = new();
    private OtherStore? _minio;

    public string User => _minio?.KeyId ?? OneServer.User;

    private string Url => _minio?.Url ?? _server.Url;

    public async Task StartAsync(bool isMinio, Dictionary<string, string> variables)
    {
        foreach ((string name, string value) in variables)
            _server.Variables[name] = value;
        if (isMinio)
            _minio = await OtherStore.MinioAsync(more: variables);
        else
            await _server.StartAsync(_server["data"]);
    }

    /// <summary>Runs lines of a shell script, which must all succeed. Returns their output.</summary>
    public async Task<string> RunAsync(string script)
    {
        (int code, string said) = await TryAsync(script);
        Assert.True(code == 0, $"{script}\n{said}\n{(_minio is null ? _server.Process.Tail : "")}");
        return said;
    }

    public Task<(int Code, string Said)> TryAsync(string script) => ClientSpecs.RunAsync(
        "bash", ["-ec", $"mc() {{ timeout 90 \"$MC\" --config-dir mc \"$@\"; }}\n{script}"], _server[""], new()
        {
            ["MC"] = _mc,
            ["MC_UPDATE"] = "off",
            ["MC_HOST_store"] = Url.Replace("://", $"://{User}:{_minio?.Secret ?? OneServer.Password}@"),
            ["NO_PROXY"] = "*",
        });

    /// <summary>Restarts the store as a script does, and checks the ARNs of its targets. Only MinIO may take its time.</summary>
    public async Task RestartAsync(params string[] targets)
    {
        // Without a terminal, this command needs --json.
        await RunAsync("mc admin service restart store --json");
        if (_minio is not null)
            await Wait.UntilAsync(async () => (await ArnsAsync()).Length == targets.Length, OneServer.Limit, "MinIO's restart");
        await RunAsync("mc ready store");
        Assert.Equal(targets.Select(target => $"arn:minio:sqs::{target}").Order(), (await ArnsAsync()).Order());
    }

    public void Dispose()
    {
        _minio?.Dispose();
        _server.Dispose();
    }

    private async Task<string[]> ArnsAsync() => await TryAsync("mc admin info store --json") is (0, string json)
        ? [.. (JsonNode.Parse(json)!["info"]?["sqsARN"]?.AsArray() ?? []).Select(arn => $"{arn}")]
        : [];
}
