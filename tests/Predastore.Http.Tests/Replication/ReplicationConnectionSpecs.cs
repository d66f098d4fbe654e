using System.IO.Pipelines;
using System.Security.Cryptography;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Replication;
using Predastore.Http.Tests.Wire;
using Predastore.Testing;

namespace Predastore.Http.Tests.Replication;

public sealed class ReplicationConnectionSpecs : IAsyncLifetime
{
    private static readonly TimeSpan Limit = WaitLimit.Seconds(60);

    private readonly FakeTimeProvider _targetTime = new(DateTimeOffset.UtcNow), _sourceTime = new(DateTimeOffset.UtcNow);
    private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<ReplicationResponse> _end = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ReplicationGateway _target = null!;

    public async Task InitializeAsync() => _target = await ReplicationGateway.StartAsync(_targetTime);

    public async Task DisposeAsync()
    {
        _end.TrySetResult(new ReplicationResponse());
        await _target.DisposeAsync();
    }

    [Fact]
    public async Task Large_body_should_arrive_and_a_refusal_should_be_heard_although_it_was_not_read()
    {
        byte[] body = Noise.Next(20 << 20);
        _target.Answer = async from
            => new ReplicationResponse { Reached = ByteString.CopyFrom(await SHA256.HashDataAsync(from)) };
        Assert.Equal(SHA256.HashData(body), (await CallAsync(new MemoryStream(body), body.Length)).Reached);

        _target.Answer = _ => throw new ReplicationException(ReplicationFaultKind.Quota, "Full.");
        Assert.Equal(ReplicationFaultKind.Quota, (await CallAsync(new MemoryStream(body), body.Length)).Error.Fault);
    }

    [Fact]
    public async Task Fault_of_the_body_should_reach_the_caller_as_it_is()
    {
        var pipe = new Pipe();
        await pipe.Writer.CompleteAsync(new IOException("The disk is gone."));
        IOException error = await Assert.ThrowsAsync<IOException>(() => CallAsync(pipe.Reader.AsStream(), 10));
        Assert.Equal("The disk is gone.", error.Message);
    }

    [Fact]
    public async Task Slow_body_should_not_count_as_silence_of_the_target()
    {
        var body = new LateBody(() => _sourceTime.Advance(ReplicationClient.IdleTimeout * 2));
        Assert.True((await CallAsync(body, body.Length)).Same);
    }

    [Fact]
    public async Task Silent_target_should_end_the_call()
    {
        Task<ReplicationResponse> call = await HeldCallAsync();
        ReplicationException error = await Assert.ThrowsAsync<ReplicationException>(async () =>
        {
            while (!call.IsCompleted)
                await PassAsync(_sourceTime, TimeSpan.FromSeconds(10));
            await call;
        });
        Assert.Equal(ReplicationFaultKind.Unreachable, error.Error.Fault);
        Assert.Contains("has not responded", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Long_work_should_send_keep_alives_that_do_not_change_its_response()
    {
        Hold();
        using HttpClient http = _target.Door.Client();
        S3Call call = _target.Call() with { Host = _target.Door.Https.Authority };
        using HttpRequestMessage request = call.ToMessage(System.Net.HttpVersion.Version11);
        request.Content = new ByteArrayContent(call.Body);
        Task<HttpResponseMessage> head = http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        await _begun.Task.WaitAsync(Limit);

        // The endpoint sets its timer just after the work has begun, so the first steps may come too early.
        for (int step = 0; !head.IsCompleted; step++)
            await PassAsync(_targetTime, step < 100 ? ReplicationEndpoint.KeepAliveInterval : TimeSpan.Zero, pauseMs: 1 + step);
        using HttpResponseMessage response = await head;
        _end.SetResult(new ReplicationResponse { Same = true });
        byte[] bytes = await response.Content.ReadAsByteArrayAsync();
        Assert.True(bytes.Length > 2);
        Assert.Equal(new ReplicationResponse { Same = true }, ReplicationResponse.Parser.ParseFrom(bytes));
    }

    [Fact]
    public async Task Endpoint_should_refuse_too_many_requests_and_release_their_permits()
    {
        using var arrived = new SemaphoreSlim(0);
        _target.Answer = _ =>
        {
            arrived.Release();
            return _end.Task;
        };
        List<Task<ReplicationResponse>> held = [];
        while (held.Count < ReplicationEndpoint.PermitsMax)
        {
            held.Add(CallAsync());
            Assert.True(await arrived.WaitAsync(Limit));
        }

        ReplicationException error = await Assert.ThrowsAsync<ReplicationException>(() => CallAsync().WaitAsync(Limit));
        Assert.Contains("503 SlowDown", error.Message, StringComparison.Ordinal);
        _end.SetResult(new ReplicationResponse { Same = true });
        await Task.WhenAll(held);
        Assert.True((await CallAsync()).Same);
    }

    [Fact]
    public async Task Key_should_be_tested_and_only_that_of_a_site_should_reach_the_site()
    {
        IReplicationPeer peer = _target.Peer(ReplicationGateway.Buckets);
        Assert.Null((await peer.CallAsync(new ReplicationRequest { Test = new ReplicationHeader() }, null, default)).Error);
        Assert.Equal(
            ReplicationFaultKind.Denied, (await peer.CallAsync(ReplicationGateway.SiteCall(), null, default)).Error.Fault);
        Assert.Equal(
            ReplicationFaultKind.Unsupported, (await peer.CallAsync(new ReplicationRequest(), null, default)).Error.Fault);
        Assert.Equal(0, _target.Calls);

        await RequireAsync(
            _target.Peer(ReplicationGateway.Site with { Secret = "another" }), ReplicationFaultKind.Denied, "remote accept");
        _sourceTime.Advance(TimeSpan.FromHours(1));
        await RequireAsync(
            _target.Peer(ReplicationGateway.Site, time: _sourceTime), ReplicationFaultKind.Clock, "Synchronize both clocks");
    }

    [Theory]
    [InlineData(403, "Server: Predastore", "", ReplicationFaultKind.Unsupported, "Upgrade it")]
    [InlineData(400, "Server: MinIO", "", ReplicationFaultKind.Unsupported, "not a Predastore")]
    [InlineData(200, "Server: nginx", "<html>", ReplicationFaultKind.Unsupported, "not a Predastore")]
    [InlineData(307, "Location: /elsewhere", "", ReplicationFaultKind.Unreachable, "redirects are not followed")]
    [InlineData(502, "Server: nginx", "", ReplicationFaultKind.Unreachable, "502")]
    [InlineData(200, "x-predastore-link: 1", "\n\u007f", ReplicationFaultKind.Unreachable, "cannot be decoded")]
    public async Task Something_else_at_the_address_should_be_named(
        int status, string header, string body, ReplicationFaultKind fault, string words)
    {
        await using var other = await OtherServer.StartAsync(status, header, body);
        await RequireAsync(_target.Peer(ReplicationGateway.Site, other.Address), fault, words);
    }

    private static async Task RequireAsync(IReplicationPeer peer, ReplicationFaultKind fault, string words)
    {
        ReplicationException error = await Assert.ThrowsAsync<ReplicationException>(
            () => peer.CallAsync(ReplicationGateway.SiteCall(), null, default));
        Assert.Equal(fault, error.Error.Fault);
        Assert.Contains(words, error.Message, StringComparison.Ordinal);
    }

    private static Task PassAsync(FakeTimeProvider time, TimeSpan step, int pauseMs = 1)
    {
        time.Advance(step);
        return Task.Delay(pauseMs);
    }

    private Task<ReplicationResponse> CallAsync(Stream? body = null, long bytes = 0)
        => _target.Peer(ReplicationGateway.Site, time: _sourceTime).CallAsync(ReplicationGateway.SiteCall(bytes), body, default);

    private void Hold() => _target.Answer = _ =>
    {
        _begun.SetResult();
        return _end.Task;
    };

    private async Task<Task<ReplicationResponse>> HeldCallAsync()
    {
        Hold();
        Task<ReplicationResponse> call = CallAsync();
        await _begun.Task.WaitAsync(Limit);
        return call;
    }

    private sealed class LateBody(Action wait) : MemoryStream(new byte[10])
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            wait();
            return base.ReadAsync(buffer, cancellationToken);
        }
    }
}
