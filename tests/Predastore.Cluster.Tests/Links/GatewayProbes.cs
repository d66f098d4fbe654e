using System.Collections.Concurrent;
using System.Diagnostics;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Links;

/// <summary>Keeps sending one host a write for each path between hosts, and notes until when any of them stalled.</summary>
internal sealed class GatewayProbes : IAsyncDisposable
{
    public const string Bucket = "probes";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500), StallMin = TimeSpan.FromSeconds(2);

    private readonly ConcurrentQueue<(TimeSpan End, string Text)> _stalls = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly Dictionary<string, Func<CancellationToken, Task>> _writes;
    private readonly ConcurrentDictionary<string, TimeSpan> _lastGoodStart = [];
    private readonly ConcurrentQueue<TimeSpan> _failedWhileReady = [];
    private readonly AmazonS3Client _s3;
    private readonly Func<Task<bool>> _isReady;
    private readonly Task _running;

    public GatewayProbes(AmazonS3Client s3, int host, Func<Task<bool>> isReady)
    {
        (_s3, _isReady) = (s3, isReady);
        List<KeyVersion> keys = [.. Enumerable.Range(0, 1000).Select(key => new KeyVersion { Key = $"{host}/absent/{key:d40}" })];
        _writes = new()
        {
            ["small PUT"] = cancel => PutAsync($"{host}/small", 100, cancel),
            ["PUT with shards"] = cancel => PutAsync($"{host}/shards", 200 << 10, cancel),
            ["large command"] = cancel => s3.DeleteObjectsAsync(
                new() { BucketName = Bucket, Objects = keys, Quiet = true }, cancel),
        };
        _running = Task.WhenAll(_writes.Select(write => RepeatAsync(write.Key, write.Value)));
    }

    /// <summary>The end of the last request that failed or took 2 seconds, since the start of the probes.</summary>
    public TimeSpan StalledUntil => _stalls.Select(stall => stall.End).DefaultIfEmpty().Max();

    /// <summary>The start of the last request that failed although the host was ready before and after it.</summary>
    public TimeSpan FailedWhileReadyAt => _failedWhileReady.DefaultIfEmpty().Max();

    public override string ToString() => string.Join("; ", _stalls.Select(stall => stall.Text).TakeLast(6));

    /// <summary>True if each kind of write has succeeded, in a request that began after this time.</summary>
    public bool WorksAfter(TimeSpan time) => _writes.Keys.All(kind => _lastGoodStart.GetValueOrDefault(kind) > time);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
        _s3.Dispose();
    }

    private Task<PutObjectResponse> PutAsync(string key, int bytes, CancellationToken cancel)
        => _s3.PutObjectAsync(new() { BucketName = Bucket, Key = key, InputStream = new MemoryStream(new byte[bytes]) }, cancel);

    private async Task RepeatAsync(string kind, Func<CancellationToken, Task> write)
    {
        while (!_stop.IsCancellationRequested)
        {
            bool wasReady = await _isReady();
            (TimeSpan start, string outcome) = (_clock.Elapsed, "");
            try
            {
                await write(_stop.Token);
                _lastGoodStart[kind] = start;
            }
            catch (Exception error) when (NoAnswer.Is(error))
            {
                outcome = _stop.IsCancellationRequested ? "" : $" failed ({error.Message})";
            }

            if (outcome != "" || _clock.Elapsed - start >= StallMin)
                _stalls.Enqueue(
                    (_clock.Elapsed, $"{kind} from {start.TotalSeconds:0.0} to {_clock.Elapsed.TotalSeconds:0.0} s{outcome}"));
            if (outcome != "" && wasReady && await _isReady())
                _failedWhileReady.Enqueue(start);
            await Task.Delay(Pause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
