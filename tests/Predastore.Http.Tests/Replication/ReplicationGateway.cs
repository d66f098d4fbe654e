using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Auth;
using Predastore.Http.Replication;
using Predastore.Http.Tests.Wire;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Tests.Replication;

/// <summary>A gateway that has issued two replication keys. A test handles the calls of the site itself.</summary>
internal sealed class ReplicationGateway : IAsyncDisposable
{
    public static readonly AccessKey Site = new("LINK-SITEAAAAAAAAAAAAAAAA", "the secret of the site", WireDoor.Main.Account);
    public static readonly AccessKey Buckets = new("LINK-BUCKETSAAAAAAAAAAAAA", "the secret of buckets", WireDoor.Main.Account);

    private int _calls;

    public WireDoor Door { get; private set; } = null!;

    public Func<Stream, Task<ReplicationResponse>> Answer { get; set; } = _
        => Task.FromResult(new ReplicationResponse { Same = true });

    /// <summary>That have passed the endpoint.</summary>
    public int Calls => _calls;

    public static ReplicationRequest SiteCall(long bodyBytes = 0)
        => new() { Site = new SiteCall(), BodyBytes = (ulong)bodyBytes };

    public static async Task<ReplicationGateway> StartAsync(TimeProvider? time = null)
    {
        var linked = new ReplicationGateway();
        linked.Door = await WireDoor.StartAsync(
            time: time, change: options => options with { SiteCalls = linked.AnswerAsync });
        foreach (AccessKey key in (AccessKey[])[Site, Buckets])
        {
            var row =
                new ReplicationKeyRow { Id = key.Id, Name = key == Site ? "site" : "buckets", Secret = linked.Wrap(key.Secret) };
            (row.Site, row.Deletes) = (key == Site, true);
            row.Buckets.AddRange(key == Site ? [] : ["*"]);
            Assert.Equal(
                ResultCode.ResultOk, (await linked.Door.Store.ExecuteAsync(new Command { PutLinkKey = row }, default)).Code);
        }

        return linked;
    }

    public ByteString Wrap(string secret)
        => ByteString.CopyFrom(Door.Gate.Masters.Wrap(KeyPurpose.StoredSecret, Encoding.UTF8.GetBytes(secret)));

    public RemoteRow Remote(AccessKey key, string? address = null) => new()
    {
        Name = "far",
        Address = address ?? $"http://{Door.Plain}",
        Region = "elsewhere",
        KeyId = key.Id,
        Secret = Wrap(key.Secret),
    };

    public IReplicationPeer Peer(AccessKey key, string? address = null, TimeProvider? time = null)
        => new ReplicationPeers(Door.Gate.Masters, time ?? TimeProvider.System).Of(Remote(key, address));

    /// <summary>A sound call of the site, for a test to bend.</summary>
    public S3Call Call()
    {
        byte[] frame = ReplicationFrame.Of(SiteCall());
        string signed = TestSigner.Sha256(frame[ReplicationFrame.LengthBytes..]);
        return Door.Call("POST", ReplicationEndpoint.Path, frame) with { Key = Site, Payload = signed };
    }

    public ValueTask DisposeAsync() => Door.DisposeAsync();

    private Task<ReplicationResponse> AnswerAsync(
        ReplicationKeyRow key, ReplicationRequest request, Stream body, CancellationToken cancel)
    {
        Interlocked.Increment(ref _calls);
        return Answer(body).WaitAsync(cancel);
    }
}
