using System.Threading.Channels;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;

namespace Predastore.Http.Requests;

/// <summary>
/// Takes the reads that notification rules ask for to the queues of their targets. A read changes no metadata, and must neither
/// wait for a quorum nor fail without one. So its event waits in the memory of this node, and many share one command. An event
/// for which there is no room is dropped, and the job reports that. Thread-safe.
/// </summary>
internal sealed class ReadEvents(Gate gate)
{
    /// <summary>Some 20,000 usual events.</summary>
    public const int WaitingBytesMax = 8 << 20;

    private const int CommandBytes = 64 << 10;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1), ComplainEvery = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan DrainMax = TimeSpan.FromSeconds(3), DrainInterval = TimeSpan.FromMilliseconds(10);

    // Its bound is the count of bytes.
    private readonly Channel<ObjectRead> _waiting = Channel.CreateUnbounded<ObjectRead>();

    // A batch stays until the store has answered, so one with an unknown outcome is reported twice.
    private readonly ReportReads _batch = new();
    private long _batchBytes, _waitingBytes, _dropped;
    private long? _complainedAt;
    private Task _news = Task.CompletedTask;

    public Job Job => new("events of reads", JobEffects.None, RetryPause, ReportAsync)
    {
        FirstPause = TimeSpan.Zero,
        Tolerates = error => error is StoreException,
    };

    /// <summary>Notes a read, if a rule of its bucket asks for it. It never waits.</summary>
    public void Add(S3Request request, BucketRow bucket, VersionRow version, string name)
    {
        if (!bucket.Notifications.Rules.Any(rule => EventNames.Fits(rule, name, version.Key)))
            return;
        var told = new EventRow { Name = name, MinioForm = true };
        EventRows.Describe(told, bucket, version);
        Add(new ObjectRead
        {
            BucketId = bucket.Id,
            Key = told.Key,
            IsHead = name == EventNames.Head,
            Size = told.Size,
            Etag = told.Etag,
            VersionId = told.VersionId,
            Headers = { told.Headers },
            Origin = EventOrigins.Of(request),
        });
    }

    public void Add(ObjectRead read)
    {
        int bytes = read.CalculateSize();
        if (Interlocked.Add(ref _waitingBytes, bytes) <= WaitingBytesMax && _waiting.Writer.TryWrite(read))
            return;
        Interlocked.Add(ref _waitingBytes, -bytes);
        Interlocked.Increment(ref _dropped);
    }

    /// <summary>Gives the job a moment to report what is left, before the node stops.</summary>
    public async Task DrainAsync(CancellationToken limit)
    {
        long started = TimeProvider.System.GetTimestamp();
        while (Volatile.Read(ref _waitingBytes) > 0 && !limit.IsCancellationRequested
            && TimeProvider.System.GetElapsedTime(started) < DrainMax)
            await Task.Delay(DrainInterval, CancellationToken.None);
    }

    private async Task ReportAsync(JobRound round)
    {
        while (_batchBytes < CommandBytes && _waiting.Reader.TryRead(out ObjectRead? read))
        {
            _batch.Reads.Add(read);
            _batchBytes += read.CalculateSize();
        }

        if (_batch.Reads.Count > 0)
        {
            CommandResult result = await gate.Store.ExecuteAsync(new Command { ReportReads = _batch.Clone() }, round.Cancel);
            if (result.Code != ResultCode.ResultOk)
                throw new ExpectedFault($"Cannot queue the events of reads: {StoreResults.ErrorOf(result.Code).Message}");
            Interlocked.Add(ref _waitingBytes, -_batchBytes);
            _batch.Reads.Clear();
            _batchBytes = 0;
        }

        bool mayComplain = _complainedAt is not { } at || gate.Time.GetElapsedTime(at) >= ComplainEvery;
        if (mayComplain && Interlocked.Exchange(ref _dropped, 0) is > 0 and long dropped)
        {
            (_complainedAt, round.Pause) = (gate.Time.GetTimestamp(), TimeSpan.Zero);
            throw new ExpectedFault($"The events of {dropped} reads were dropped: the metadata did not take them in time.");
        }

        if (_news.IsCompleted)
            _news = _waiting.Reader.WaitToReadAsync(CancellationToken.None).AsTask();
        (round.Pause, round.Wake) = (ComplainEvery, _news);
    }
}
