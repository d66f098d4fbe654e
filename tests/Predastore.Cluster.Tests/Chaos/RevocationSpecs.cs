using System.Diagnostics;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Chaos;

/// <summary>Many clients use an access key on all nodes while it loses its rights: none gets through that begins after the answer.</summary>
[Collection(Paired.Second)]
public sealed class RevocationSpecs(ITestOutputHelper output)
{
    private const int Clients = 16;
    private const int RoundsMin = 4;
    private const string Bucket = "revoked";
    private const string Key = "k";

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly ChaosOptions _options = new();

    [Fact]
    public async Task Request_that_begins_after_a_revocation_should_be_refused_on_every_node()
    {
        int rounds = ChaosOptions.IsLong ? _options.Rounds : RoundsMin;
        using ChaosCluster chaos = await ChaosCluster.StartAsync(_options.Shape, _options, output);
        await chaos.RunAsync(async cluster =>
        {
            await chaos.Clients[0].PutBucketAsync(Bucket);
            await chaos.Clients[0].PutObjectAsync(new PutObjectRequest { BucketName = Bucket, Key = Key, ContentBody = "x" });
            long before = 0, after = 0;
            for (int round = 1; round <= rounds; round++)
            {
                string user = $"user-{round}";
                var added = await cluster.Admin.IdentityAsync("AddUser", ("UserName", user), ("MayWrite.member.1", Bucket));
                var credentials = new BasicAWSCredentials($"{added["AccessKeyId"]}", $"{added["SecretAccessKey"]}");
                await using var load = new Load(cluster, credentials);
                await Wait.UntilAsync(() => load.AllHave(served: 2), Limit, "requests of all clients");
                await RevokeAsync(cluster, round, user, credentials.GetCredentials().AccessKey);
                long answered = Stopwatch.GetTimestamp();
                load.Forget();
                await Wait.UntilAsync(() => load.AllHave(refused: 3), Limit, "refusals of all clients");
                await load.DisposeAsync();
                long[] late = [.. load.Served.Where(begun => begun > answered)];
                Assert.True(late.Length == 0, $"round {round}: {late.Length} requests were served that began up to "
                    + $"{late.DefaultIfEmpty().Max(begun => Stopwatch.GetElapsedTime(answered, begun).TotalMilliseconds):0} ms after the answer");
                (before, after) = (before + load.Served.Count, after + load.Refused);
                await cluster.Admin.IdentityAsync("RemoveUser", ("UserName", user));
            }

            chaos.Say($"revocation: {rounds} times, {Clients} clients on {cluster.Shape.Nodes} nodes; {before} requests served before, {after} refused after, none served that began after the answer");
        });
    }

    // The key, the rights of its user, or a Deny: each in its turn.
    private static Task RevokeAsync(ServerHosts cluster, int round, string user, string key) => (round % 4) switch
    {
        0 => cluster.Admin.IdentityAsync("RemoveKey", ("AccessKeyId", key)),
        1 => cluster.Admin.IdentityAsync("RevokePolicy", ("UserName", user), ("PolicyName", "bucket-rights")),
        2 => cluster.Admin.IdentityAsync("PutUserPolicy", ("UserName", user), ("PolicyName", "none"),
            ("PolicyDocument", """{"Statement": {"Effect": "Deny", "Action": "*", "Resource": "*"}}""")),
        _ => cluster.Admin.IdentityAsync("SetKeyStatus", ("AccessKeyId", key), ("Status", "Inactive")),
    };

    /// <summary>Clients that read or write again and again, each at one node.</summary>
    private sealed class Load : IAsyncDisposable
    {
        private readonly CancellationTokenSource _stop = new();
        private readonly int[] _served = new int[Clients];
        private readonly int[] _refused = new int[Clients];
        private readonly List<long> _begun = [];
        private readonly Task _running;

        public Load(ServerHosts cluster, AWSCredentials credentials)
        {
            AmazonS3Client[] clients = [.. cluster.Nodes.Select(node => cluster.Client(node, config => config.MaxErrorRetry = 0, credentials))];
            _running = Task.WhenAll(Enumerable.Range(0, Clients).Select(client => Task.Run(() => SendAsync(client, clients[client % clients.Length]))));
        }

        /// <summary>When the requests began that were served.</summary>
        public IReadOnlyList<long> Served => _begun;

        public int Refused => _refused.Sum();

        public bool AllHave(int served = 0, int refused = 0)
            => _running.IsFaulted || Enumerable.Range(0, Clients).All(client => Volatile.Read(ref _served[client]) >= served && Volatile.Read(ref _refused[client]) >= refused);

        /// <summary>Counts refusals anew: some may have come before.</summary>
        public void Forget() => Array.Clear(_refused);

        public async ValueTask DisposeAsync()
        {
            if (!_stop.IsCancellationRequested)
                await _stop.CancelAsync();
            await _running;
        }

        private async Task SendAsync(int client, AmazonS3Client s3)
        {
            while (!_stop.IsCancellationRequested)
            {
                long begun = Stopwatch.GetTimestamp();
                try
                {
                    if (client % 2 == 0)
                        await s3.GetObjectMetadataAsync(Bucket, Key);
                    else
                        await s3.PutObjectAsync(new PutObjectRequest { BucketName = Bucket, Key = Key, ContentBody = "x", UseChunkEncoding = false });
                    lock (_begun)
                        _begun.Add(begun);
                    Interlocked.Increment(ref _served[client]);
                }
                catch (AmazonS3Exception error) when (error.StatusCode == System.Net.HttpStatusCode.Forbidden)
                {
                    Interlocked.Increment(ref _refused[client]);
                }
            }
        }
    }
}
