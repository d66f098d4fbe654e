using System.Collections.Concurrent;
using System.Diagnostics;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Upgrades;

/// <summary>
/// Clients with the AWS SDK's own retries, as it comes, behind a <see cref="Balancer"/>. They write objects, each under a new key, read them
/// again and list. Whatever fails for them in spite of the retries is in <see cref="Failures"/>.
/// </summary>
internal sealed class OrdinaryClients : IAsyncDisposable
{
    public const string Bucket = "ordinary";

    private const int LargeBytes = 12 << 20;
    private const int Clients = 2;

    // A connection that breaks in the middle of a body is no answer that the SDK could repeat: its download helpers read again, as boto3's do.
    private const int Readings = 3;

    private const int PatientAttempts = 5;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(30);

    private readonly ServerHosts _cluster;
    private readonly int _seed;
    private readonly Balancer _balancer;
    private readonly AmazonS3Client _s3;
    private readonly ConcurrentDictionary<string, string> _written = new();
    private CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private int _number;
    private int _largeEvery;
    private long _requests;
    private long _patient;

    private OrdinaryClients(ServerHosts cluster, int seed)
    {
        (_cluster, _seed) = (cluster, seed);
        _balancer = new Balancer(cluster);
        _s3 = cluster.Client(1, config => config.HttpClientFactory = _balancer);
    }

    public ConcurrentQueue<string> Failures { get; } = new();

    public long Requests => Volatile.Read(ref _requests);

    /// <summary>Answers of an older program that only clients with the patience of boto3 get over.</summary>
    public long Patient => Volatile.Read(ref _patient);

    public static async Task<OrdinaryClients> StartAsync(ServerHosts cluster, int seed, int largeEvery = int.MaxValue)
    {
        var clients = new OrdinaryClients(cluster, seed) { _largeEvery = largeEvery };
        await clients._s3.PutBucketAsync(Bucket);
        clients.Go();
        return clients;
    }

    public void Go()
    {
        _stop.Dispose();
        _stop = new CancellationTokenSource();
        CancellationToken stop = _stop.Token;
        _running = Task.WhenAll(Enumerable.Range(0, Clients).Select(client => Task.Run(() => WorkAsync(Seeded.From(_seed, client, _number), stop))));
    }

    /// <summary>Waits until each has ended what it was doing.</summary>
    public async Task PauseAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    /// <summary>Reads all that was acknowledged, lists it, and deletes it.</summary>
    /// <returns>What is wrong, one sentence each.</returns>
    public async Task<IReadOnlyList<string>> CheckAndEmptyAsync()
    {
        await PauseAsync();
        List<string> wrong = [];
        foreach ((string key, string content) in _written)
            if (await ReadAsync(key) is var found && found != content)
                wrong.Add($"{Bucket}/{key} holds {found} where {content} was acknowledged");
        HashSet<string> listed = [];
        await foreach (S3Object item in _s3.Paginators.ListObjectsV2(new ListObjectsV2Request { BucketName = Bucket }).S3Objects)
            listed.Add(item.Key);
        wrong.AddRange(_written.Keys.Where(key => !listed.Contains(key)).Select(key => $"{Bucket}/{key} is not listed"));
        foreach (string key in listed)
            await _s3.DeleteObjectAsync(Bucket, key);
        return wrong;
    }

    public async ValueTask DisposeAsync()
    {
        await PauseAsync();
        _stop.Dispose();
        await _balancer.DisposeAsync();
    }

    private async Task WorkAsync(Random random, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            int pick = random.Next(100);
            string key = pick < 40 || _written.IsEmpty ? $"{Interlocked.Increment(ref _number):d6}" : _written.Keys.ElementAt(random.Next(_written.Count));
            string what = pick < 40 ? "PUT" : pick < 95 ? "GET" : "list";
            long started = Stopwatch.GetTimestamp();
            try
            {
                if (!_written.TryGetValue(key, out string? content))
                    await RepeatAsync(() => WriteAsync(key, random), random);
                else if (pick >= 95)
                    await RepeatAsync(() => _s3.ListObjectsV2Async(new ListObjectsV2Request { BucketName = Bucket, MaxKeys = 50 }, CancellationToken.None), random);
                else
                    await RepeatAsync(() => CompareAsync(key, content), random);
            }
            catch (Exception e) when (NoAnswer.Is(e))
            {
                Failures.Enqueue($"{DateTime.UtcNow:HH:mm:ss.fff} {what} {key} after {Stopwatch.GetElapsedTime(started).TotalSeconds:0.0} s: "
                    + $"{(e as AmazonS3Exception)?.StatusCode} {e.Message} {e.InnerException?.Message}");
            }

            Interlocked.Increment(ref _requests);
            await Task.Delay(Pause, CancellationToken.None);
        }
    }

    // Where today's program answers SlowDown and says how long to wait, that of efac825 answers ServiceUnavailable, and the SDK gives up after three
    // attempts in a moment. boto3 and the AWS CLI go on as here.
    private async Task RepeatAsync(Func<Task> request, Random random)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                await request();
                return;
            }
            catch (AmazonS3Exception e) when (e.ErrorCode == "ServiceUnavailable" && attempt < PatientAttempts)
            {
                Interlocked.Increment(ref _patient);
                await Task.Delay(random.NextDouble() * TimeSpan.FromSeconds(1 << (attempt - 1)), CancellationToken.None);
            }
        }
    }

    private async Task CompareAsync(string key, string content)
    {
        if (await ReadAsync(key) is var found && found != content)
            Failures.Enqueue($"{key} holds {found} where {content} was acknowledged");
    }

    private async Task WriteAsync(string key, Random random)
    {
        int number = int.Parse(key, System.Globalization.CultureInfo.InvariantCulture);
        byte[] body = Content.Mixed(_seed, number, number % _largeEvery == 0 ? LargeBytes : Content.Size(random));
        await _s3.PutObjectAsync(new PutObjectRequest { BucketName = Bucket, Key = key, InputStream = new MemoryStream(body) }, CancellationToken.None);
        _written[key] = Content.Name(body);
    }

    private async Task<string> ReadAsync(string key)
    {
        for (int reading = 1; ; reading++)
        {
            using GetObjectResponse response = await _s3.GetObjectAsync(Bucket, key, CancellationToken.None);
            try
            {
                return await Content.NameAsync(response.ResponseStream, CancellationToken.None);
            }
            catch (Exception e) when (reading < Readings && NoAnswer.IsBroken(e))
            {
                // Again.
            }
        }
    }
}
