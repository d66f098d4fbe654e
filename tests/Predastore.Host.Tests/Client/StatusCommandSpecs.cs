using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Predastore.Host.Config;
using Predastore.Host.Tests.Commands;
using Predastore.Http.Admin;
using Xunit;

namespace Predastore.Host.Tests.Client;

public sealed class StatusCommandSpecs : CommandSpecs
{
    private static readonly ClusterStatus Sample = new()
    {
        Cluster = "demo [x]",
        ClusterId = "00112233445566778899aabbccddeeff",
        AnsweredBy = 1,
        Version = "0.1.0",
        Raft = new RaftStatus(2, 7, 12345, 3, 2),
        Ring = new RingStatus(4, 2, 1),
        Nodes =
        [
            new NodeStatus(1, "127.0.0.1:6660", ["db", "storage", "gate"], "up", new ReplicaStatus("follower", 7, 12345, 12340)),
            new NodeStatus(2, "127.0.0.2:6660", ["db"], "unreachable", null),
        ],
        Storages =
        [
            new StorageStatus(1, 1, "ok", 10L << 30, 5L << 30, 1536, 42, 1, "rack[1]"),
            new StorageStatus(2, 2, "unreachable", null, null, null, null, 1, ""),
            new StorageStatus(3, 1, "ok", 10L << 30, 5L << 30, 1536, 42, 1, "rack[1]"),
        ],
        Transports = [new PeerTransportStatus(2, "tls", "libmsquic is missing")],
        Maintenance = new MaintenanceStatus(17, 3, 1),
        Sessions = [new SessionStatus(9, 1, 4, 4)],
        Warnings = ["storage id 2 is unreachable"],
    };

    public StatusCommandSpecs()
    {
        _runner.Environment["AWS_ACCESS_KEY_ID"] = "AKIATEST";
        _runner.Environment["AWS_SECRET_ACCESS_KEY"] = "topsecretvalue";
        _runner.Environment["AWS_DEFAULT_REGION"] = "eu-west-1";
    }

    private static Task Answer(HttpContext http)
    {
        bool signed = http.Request.Path == "/_/status"
            && http.Request.Headers.Authorization.ToString().Contains("Credential=AKIATEST/", StringComparison.Ordinal)
            && http.Request.Headers.Authorization.ToString().Contains("/eu-west-1/s3/aws4_request", StringComparison.Ordinal);
        if (!signed)
        {
            http.Response.StatusCode = 403;
            return Task.CompletedTask;
        }
        return JsonSerializer.SerializeAsync(http.Response.Body, Sample, ClusterStatusJson.Default.ClusterStatus);
    }

    [Fact]
    public async Task Status_should_be_a_table_for_people()
    {
        await using FakeDoor door = await FakeDoor.StartAsync(Answer);

        int code = await _runner.RunAsync("status", "--verbose", "--endpoint", door.Address.ToString(), "--tls-ca", _temp.Write("ca.pem", door.CaPem));

        Assert.True(code == 0, _runner.Error.ToString());
        string text = _runner.Out.ToString();
        foreach (string expected in new[]
        {
            "demo [x]", "leader is node 2", "term 7, commit index 12345, 2 of 3 voters reachable", "ring: epoch 4, 1 writer session",
            "erasure coding: 2+1", "00112233445566778899aabbccddeeff", "build of node 1: 0.1.0",
            "heal backlog 17", "127.0.0.2:6660", "unreachable", "follower", "12,340", "tls (libmsquic is missing)", "10.0 GiB",
            "5.0 GiB (50 %)", "1.5 KiB", "rack[1]", "! storage id 2 is unreachable",
        })
            Assert.Contains(expected, text);
        Assert.DoesNotContain('\u001b', text);
    }

    [Fact]
    public async Task Pin_should_admit_only_that_certificate_at_an_address_that_it_lacks()
    {
        await using FakeDoor door = await FakeDoor.StartAsync(Answer, IPAddress.Parse("127.0.0.2"));
        string[] words = ["status", "--endpoint", door.Address.ToString()];

        _runner.Environment["S3D_TLS_PIN"] = _temp.Write("pin.pem", door.CertificatePem + "\n" + door.CaPem);
        Assert.Equal(0, await _runner.RunAsync(words));
        _temp.Write("pin.pem", door.CaPem);
        Assert.Contains("its certificate is not valid", await _runner.FailAsync(ExitCode.Unreachable, words));
        _temp.Write("pin.pem", "");
        Assert.Contains("correct S3D_TLS_PIN", await _runner.FailAsync(ExitCode.Startup, words));
    }

    [Theory]
    [InlineData("degraded", 1)]
    [InlineData("critical", 1)]
    [InlineData("down", 0)]
    public async Task Fail_if_should_set_the_exit_code_from_a_state_on(string state, int code)
    {
        await using FakeDoor door = await FakeDoor.StartAsync(Answer);
        string[] args = ["status", "--endpoint", door.Address.ToString(), "--tls-ca", _temp.Write("ca.pem", door.CaPem), "--fail-if", state];

        Assert.Equal(code, await _runner.RunAsync(args));

        Assert.Equal(code == 0 ? "" : "s3d: the cluster is critical: storage id 2 is unreachable" + Environment.NewLine, _runner.Error.ToString());
        Assert.Contains("health: critical", _runner.Out.ToString());
    }

    [Fact]
    public async Task Healing_should_have_a_reason_even_if_the_node_sends_no_warning()
    {
        ClusterStatus healing = Sample with
        {
            Raft = Sample.Raft with { VotersReachable = 3 },
            Nodes = [Sample.Nodes[0]],
            Storages = [Sample.Storages[0], Sample.Storages[2] with { State = "healing" }],
            Maintenance = new(0, 0, 0),
            Warnings = [],
        };
        await using FakeDoor door = await FakeDoor.StartAsync(
            http => JsonSerializer.SerializeAsync(http.Response.Body, healing, ClusterStatusJson.Default.ClusterStatus));
        string ca = _temp.Write("ca.pem", door.CaPem);

        Assert.Equal(1, await _runner.RunAsync("status", "--endpoint", $"{door.Address}", "--ca", ca, "--fail-if", "warning"));

        const string Reason = "Disk 3 is healing, so one more failure may make objects unreadable.";
        Assert.StartsWith($"health: critical\n! {Reason}\n", _runner.Out.ToString());
        Assert.Equal($"s3d: the cluster is critical: {Reason}\n", _runner.Error.ToString());
    }

    [Fact]
    public async Task Unknown_state_of_fail_if_should_be_a_usage_error()
        => Assert.Contains("'degraded'", await _runner.FailAsync(ExitCode.Usage, "status", "--fail-if", "broken"));

    [Fact]
    public async Task Endpoint_whose_certificate_is_for_another_address_should_say_for_which()
    {
        await using FakeDoor door = await FakeDoor.StartAsync(Answer, IPAddress.Parse("127.0.0.2"));

        string error = await _runner.FailAsync(
            ExitCode.Unreachable, "status", "--endpoint", door.Address.ToString(), "--tls-ca", _temp.Write("ca.pem", door.CaPem));

        Assert.Contains("its certificate is for node-1.predastore.internal, localhost, node-1, 127.0.0.1, not for the requested address", error);
    }

    [Fact]
    public async Task Endpoint_of_another_ca_should_be_refused()
    {
        await using FakeDoor door = await FakeDoor.StartAsync(Answer);
        await using FakeDoor other = await FakeDoor.StartAsync(Answer);

        string error = await _runner.FailAsync(
            ExitCode.Unreachable, "status", "--endpoint", door.Address.ToString(), "--tls-ca", _temp.Write("ca.pem", other.CaPem));

        Assert.Contains("no node responded", error);
        Assert.Contains("its certificate is not valid: it was signed by another CA that is also called 'test'", error);
    }

    [Fact]
    public async Task Refusal_and_silence_should_be_told_apart_without_secrets()
    {
        await using FakeDoor door = await FakeDoor.StartAsync(Answer);
        string ca = _temp.Write("ca.pem", door.CaPem);
        _runner.Environment["AWS_ACCESS_KEY_ID"] = "AKIAOTHER";

        string refused = await _runner.FailAsync(ExitCode.Unreachable, "status", "--endpoint", door.Address.ToString(), "--tls-ca", ca);
        string silent = await _runner.FailAsync(ExitCode.Unreachable, "status", "--endpoint", "https://127.0.0.1:1", "--tls-ca", ca);

        Assert.Contains("403", refused);
        Assert.Contains("127.0.0.1:1", silent);
        Assert.DoesNotContain("topsecretvalue", refused + silent);
    }

    [Fact]
    public async Task What_is_missing_should_be_named()
    {
        Assert.Contains("--config", await _runner.FailAsync(ExitCode.Usage, "status"));
        Assert.Contains("plain HTTP", await _runner.FailAsync(ExitCode.Usage, "status", "--endpoint", "http://10.0.0.1"));
        Assert.Contains("not an address", await _runner.FailAsync(ExitCode.Usage, "status", "--endpoint", "ftp://x"));
        Assert.Contains("--tls-ca", await _runner.FailAsync(ExitCode.Startup, "status", "--endpoint", "https://127.0.0.1:1", "--ca", _temp["none"]));
        _runner.Environment.Remove("AWS_ACCESS_KEY_ID");
        Assert.Contains("AWS_ACCESS_KEY_ID", await _runner.FailAsync(ExitCode.Usage, "status", "--endpoint", "https://127.0.0.1:1"));
    }
}
