using System.Buffers.Binary;
using System.Text;
using Google.Protobuf;
using static Predastore.Actors.Metadata.Storage.IndexEntries;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// Finds and counts buckets, users, replication streams, migrations and rewind states, so that a request does not read those of
/// the whole store. Invariant: while it <see cref="Exists"/>, the index has exactly the <see cref="IndexEntries"/> of the stored
/// rows. Until then each method reads the whole table, unless it says that it needs the index.
/// </summary>
internal readonly struct RowIndex(MetadataReader rows)
{
    /// <summary>False below its feature level, and while the rows from before the upgrade are being added.</summary>
    public bool Exists => rows.Cluster()?.FeatureLevel >= Feature.RowIndex && rows.Counters().UnindexedFrom.IsEmpty;

    /// <summary>Those that are indexed so far.</summary>
    public long Users => SumsAt(KeyOf(IndexKind.UserSums))[0];

    public long RunningMigrations => Exists ? SumsAt(KeyOf(IndexKind.MigrationSums))[0] : AllMigrations().Count(IsRunning);

    /// <summary>By <see cref="RewindSum"/>. It needs the index.</summary>
    public Sums RewindSums => SumsAt(KeyOf(IndexKind.RewindSums));

    /// <summary>True if the index can serve a page. A listing that began without it has to end without it.</summary>
    public bool Serves(ReadOnlySpan<byte> cursor) => cursor is [] or [KeySchema.IndexTable, ..] && Exists;

    /// <summary>All that the index should hold.</summary>
    public IEnumerable<(byte[] Key, byte[] Value)> Compute()
    {
        var totals = new Dictionary<byte[], Sums>(ByteOrder.Instance);
        foreach ((byte[] key, byte[] value) in Sources(rows, []))
        {
            IndexEntries entries = Of(key, value);
            foreach (byte[] entry in entries.Keys)
                yield return (entry, key);
            if (entries.Share is var (sumsKey, share))
                totals[sumsKey] = totals.GetValueOrDefault(sumsKey)?.Add(share) ?? share;
        }

        foreach ((byte[] key, Sums sums) in totals)
            yield return (key, sums.ToByteArray());
    }

    public Sums SumsAt(byte[] key) => Sums.Parser.ParseFrom(rows.View.Get(key) ?? []);

    /// <summary>The keys under a prefix, from one on, with the stored rows that they name. It needs the index.</summary>
    public IEnumerable<(byte[] Key, byte[] Value)> Walk(byte[] prefix, byte[]? from = null)
    {
        MetadataReader reader = rows;
        return reader.Walk(prefix, from).Select(entry => (entry.Key, Value: reader.View.Get(entry.Value)!))
            .Where(row => row.Value is not null);
    }

    /// <summary>The stored rows of an owner's buckets whose names have a prefix, from a name on. It needs the index.</summary>
    public IEnumerable<byte[]> BucketsOf(string owner, byte[] prefix, byte[] from)
        => Walk(KeyOf(IndexKind.BucketByOwner, owner, prefix), KeyOf(IndexKind.BucketByOwner, owner, from))
            .Select(row => row.Value);

    /// <summary>The buckets that replicate to a target bucket of this name at any remote, or did.</summary>
    public IEnumerable<BucketRow> BucketsTo(string target)
        => WalkOrScan(KeyOf(IndexKind.BucketByTarget, target), KeySchema.BucketTable, [])
            .Select(row => BucketRow.Parser.ParseFrom(row.Value))
            .Where(bucket => !bucket.Dropped && TargetsOf(bucket).Contains(target));

    /// <summary>The buckets that send events to a target, for each owner and target that meet a condition.</summary>
    public IEnumerable<(string Bucket, string Target)> EventSources(Func<string, string, bool> isWanted)
    {
        if (!Exists)
        {
            return from bucket in rows.NamedBuckets()
                   from target in EventTargetsOf(bucket)
                   where isWanted(bucket.Owner, target)
                   select (bucket.Name, target);
        }

        return Indexed(rows);

        IEnumerable<(string, string)> Indexed(MetadataReader reader)
        {
            byte[] all = [KeySchema.IndexTable, (byte)IndexKind.BucketByEvents], next = all;
            while (reader.Page(all, next, 1) is [var (first, _)])
            {
                byte[] group = first[..(first.AsSpan().LastIndexOf((byte)0) + 1)];
                string[] names = Encoding.UTF8.GetString(group.AsSpan(all.Length)).Split('\0');
                foreach ((byte[] key, _) in isWanted(names[0], names[1]) ? reader.Walk(group) : [])
                    yield return (Encoding.UTF8.GetString(key.AsSpan(group.Length)), names[1]);
                next = KeySchema.After(group);
            }
        }
    }

    /// <summary>The streams of all buckets that have or had this name, by ID.</summary>
    public IEnumerable<ReplicationStreamRow> StreamsOf(string bucket)
        => Streams(KeyOf(IndexKind.StreamByBucket, bucket)).Where(stream => stream.Bucket == bucket);

    /// <summary>The streams of replication rules to a target bucket of this name at any remote, by ID.</summary>
    public IEnumerable<ReplicationStreamRow> StreamsTo(string target)
        => Streams(KeyOf(IndexKind.StreamByTarget, target)).Where(stream => !stream.Site && stream.Target == target);

    /// <summary>The streams to a remote, by ID.</summary>
    public IEnumerable<ReplicationStreamRow> StreamsAt(string remote)
        => Streams(KeyOf(IndexKind.StreamByRemote, remote)).Where(stream => stream.Remote == remote);

    /// <summary>At least the streams that are not quiet, by ID.</summary>
    public IEnumerable<ReplicationStreamRow> BusyStreams() => Streams(KeyOf(IndexKind.BusyStream));

    /// <summary>At least the stored streams of replication rules, from a cursor on.</summary>
    public IEnumerable<(byte[] Key, byte[] Value)> StreamsOfRules(byte[] from)
        => WalkOrScan([KeySchema.IndexTable, (byte)IndexKind.StreamByTarget], KeySchema.StreamTable, from);

    /// <summary>At least the stored inbound streams of a replication key, from a cursor on.</summary>
    public IEnumerable<(byte[] Key, byte[] Value)> InboundStreamsOf(string keyId, byte[] from)
        => WalkOrScan(KeyOf(IndexKind.InboundByKey, keyId), KeySchema.InboundStreamTable, from);

    /// <summary>It needs the index.</summary>
    public long CountInboundStreams(string keyId) => SumsAt(KeyOf(IndexKind.InboundSums, keyId))[0];

    /// <summary>Of the streams to a remote that is the other site; null if there are none. It needs the index.</summary>
    public StreamTotals? SiteTotals(string remote)
    {
        return SumsAt(KeyOf(IndexKind.SiteStreamSums, remote)) is not { Values.Count: > 0 } sums ? null : new StreamTotals
        {
            Sums = sums,
            StartedMs = LowestNumber(KeyOf(IndexKind.SiteStreamByComparisonStart, remote)),
            EndedMs = LowestNumber(KeyOf(IndexKind.SiteStreamByComparisonEnd, remote)),
        };
    }

    /// <summary>Of the migrations that still need a remote, the one with the lowest bucket ID.</summary>
    public MigrationRow? FirstMigrationFrom(string remote) => Exists
        ? Walk(KeyOf(IndexKind.RunningMigration, remote)).Select(row => MigrationRow.Parser.ParseFrom(row.Value)).FirstOrDefault()
        : AllMigrations().FirstOrDefault(row => IsRunning(row) && row.Move.Remote == remote);

    private long LowestNumber(byte[] prefix)
        => rows.Page(prefix, [], 1) is [var (key, _)] ? BinaryPrimitives.ReadInt64BigEndian(key.AsSpan(prefix.Length)) : 0;

    private IEnumerable<MigrationRow> AllMigrations()
        => rows.Walk([KeySchema.MigrationTable]).Select(row => MigrationRow.Parser.ParseFrom(row.Value));

    private IEnumerable<ReplicationStreamRow> Streams(byte[] prefix)
        => WalkOrScan(prefix, KeySchema.StreamTable, []).Select(row => ReplicationStreamRow.Parser.ParseFrom(row.Value));

    private IEnumerable<(byte[] Key, byte[] Value)> WalkOrScan(byte[] prefix, byte table, byte[] from)
        => Serves(from) ? Walk(prefix, from) : rows.Walk([table], from);
}
