namespace Predastore.Actors.Metadata;

/// <summary>
/// The clients that listen to buckets, and the events that wait for them on this node. A listener ends if nobody asks for it.
/// Thread-safe.
/// </summary>
public sealed class BucketListeners(TimeProvider time)
{
    /// <summary>The most listeners of one node.</summary>
    public const int ListenersMax = 256;

    /// <summary>A listener that lets more than this wait loses events.</summary>
    public const int WaitingBytesMax = 256 << 10;

    /// <summary>How long a listener lasts after its last question.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(15);

    private readonly Dictionary<ulong, Listener> _listeners = [];
    private volatile bool _any;

    /// <summary>False while events cost nothing.</summary>
    public bool Any => _any;

    /// <summary>Begins, renews or ends a listener, and hands over what waits for it.</summary>
    public ListenAnswer Answer(ListenQuestion question)
    {
        lock (_listeners)
        {
            Expire();
            _listeners.Remove(question.Id, out Listener? known);
            ListenAnswer answer = known?.Waiting ?? new ListenAnswer { IsNew = true, IsFull = _listeners.Count == ListenersMax };
            if (!question.End && !answer.IsFull)
                _listeners.Add(question.Id, new Listener(question, time.GetTimestamp()));
            _any = _listeners.Count > 0;
            return answer;
        }
    }

    /// <summary>Gives an event to those who want it. It needs its name, time, bucket and origin.</summary>
    public void Tell(BucketRow bucket, VersionRow row, EventRow told)
    {
        // Every replica reports a change, but only the gateway that served the request reports these events.
        bool isChange = told.Name
            is not (EventNames.Get or EventNames.Head or EventNames.RetentionPut or EventNames.LegalHoldPut);
        lock (_listeners)
        {
            Expire();
            foreach (Listener listener in _listeners.Values)
            {
                ListenQuestion asked = listener.Question;
                if (asked.BucketId != bucket.Id || (isChange && !asked.Changes)
                    || !EventNames.Fits(asked.Rule, told.Name, row.Key))
                    continue;
                if (!told.MinioForm)
                {
                    told.MinioForm = true;
                    EventRows.Describe(told, bucket, row);
                    if (HidesMetadata(bucket, row))
                        told.Headers.Clear();
                }

                listener.Bytes += told.CalculateSize();
                listener.Waiting.HasGap |= listener.Bytes > WaitingBytesMax;
                if (!listener.Waiting.HasGap)
                    listener.Waiting.Events.Add(told);
            }
        }
    }

    /// <summary>The replica has jumped over changes, because it got a snapshot.</summary>
    public void Skip()
    {
        lock (_listeners)
        {
            foreach (Listener listener in _listeners.Values.Where(listener => listener.Question.Changes))
                listener.Waiting.HasGap = true;
        }
    }

    // HEAD needs the client's key for the one, and may need the consent of another account for the other. An event shows neither.
    private static bool HidesMetadata(BucketRow bucket, VersionRow row)
        => row.InnerSeal?.Kind == InnerSealKind.InnerSealCustomer
            || (row.Owner.Length > 0 && row.Owner != bucket.Owner
                && BucketAccess.OwnershipOf(bucket) is ObjectOwnership.ObjectWriter or ObjectOwnership.BucketOwnerPreferred);

    private void Expire()
    {
        foreach ((ulong id, Listener listener) in _listeners)
        {
            if (time.GetElapsedTime(listener.AskedAt) > Lease)
                _listeners.Remove(id);
        }

        _any = _listeners.Count > 0;
    }

    private sealed record Listener(ListenQuestion Question, long AskedAt)
    {
        public ListenAnswer Waiting { get; } = new();

        public long Bytes { get; set; }
    }
}
