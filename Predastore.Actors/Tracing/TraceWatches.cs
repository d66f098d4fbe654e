namespace Predastore.Actors.Tracing;

/// <summary>Who runs <c>s3d admin trace</c>, and the requests that wait for them. A watch ends if nobody asks for it. Thread-safe.</summary>
internal sealed class TraceWatches(TimeProvider time)
{
    private const int WatchesMax = 8;
    private const int WaitingBytesMax = 256 << 10;
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(15);

    private readonly List<Watch> _watches = [];
    private volatile bool _any;

    public bool Any => _any;

    /// <summary>Null if there are too many watches.</summary>
    public WatchAnswer? Answer(WatchQuestion question)
    {
        lock (_watches)
        {
            Expire();
            Watch? known = _watches.Find(watch => watch.Question.Id == question.Id);
            if (known is not null)
                _watches.Remove(known);
            if (_watches.Count == WatchesMax)
                return null;
            if (!question.Ends)
                _watches.Add(new Watch(question, time.GetTimestamp()));
            _any = _watches.Count > 0;
            return known?.Seen ?? new WatchAnswer();
        }
    }

    public bool Want(double durationMs, uint status)
    {
        if (!_any)
            return false;
        lock (_watches)
        {
            Expire();
            return _watches.Exists(watch => watch.Wants(durationMs, status));
        }
    }

    public bool Want(TracedRequest request)
    {
        lock (_watches)
            return _watches.Exists(watch => watch.Wants(request));
    }

    /// <summary>Gives a request to the watches that want it.</summary>
    public void Add(TracedRequest request)
    {
        lock (_watches)
        {
            foreach (Watch watch in _watches.Where(watch => watch.Wants(request)))
            {
                if (watch.Bytes < WaitingBytesMax)
                {
                    watch.Bytes += request.CalculateSize();
                    watch.Seen.Requests.Add(request);
                }
                else
                {
                    watch.Seen.Dropped++;
                }
            }
        }
    }

    private void Expire()
    {
        _watches.RemoveAll(watch => time.GetElapsedTime(watch.AskedAt) > Lease);
        _any = _watches.Count > 0;
    }

    private sealed record Watch(WatchQuestion Question, long AskedAt)
    {
        public WatchAnswer Seen { get; } = new();

        public int Bytes { get; set; }

        public bool Wants(double durationMs, uint status) => durationMs >= Question.SlowerMs && (!Question.Errors || status >= 400);

        public bool Wants(TracedRequest request)
            => Wants(request.DurationMs, request.Status) && (Question.Filter?.Matches(request) ?? true);
    }
}
