using System.Text;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>The second byte of the keys in the index. KeySchema.cs has their layout.</summary>
internal enum IndexKind : byte
{
    BucketByOwner = 1,
    BucketByTarget = 2,
    BucketByEvents = 3,
    BusyStream = 4,
    StreamByTarget = 5,
    StreamByBucket = 6,
    StreamByRemote = 7,
    SiteStreamByComparisonStart = 8,
    SiteStreamByComparisonEnd = 9,
    InboundByKey = 10,
    RunningMigration = 11,
    RewindByWindow = 12,
    RewindByNotice = 13,
    UserSums = 32,
    MigrationSums = 33,
    SiteStreamSums = 34,
    InboundSums = 35,
    RewindSums = 36,
}

/// <summary>
/// What one row adds to the <see cref="RowIndex"/>: entries whose value is the key of the row, and a share of one row of sums.
/// It follows from the row alone. All replicas store it, so it is a rule of the state machine.
/// </summary>
internal sealed class IndexEntries
{
    // In the order of their keys.
    private static readonly byte[] Tables =
    [
        KeySchema.BucketTable, KeySchema.IdentityTable, KeySchema.MigrationTable, KeySchema.StreamTable,
        KeySchema.InboundStreamTable, KeySchema.RewindTable,
    ];

    public List<byte[]> Keys { get; } = [];

    public (byte[] Key, Sums Sums)? Share { get; private set; }

    public static bool Covers(byte table) => Tables.Contains(table);

    /// <summary>The rows that may have entries, from a key on.</summary>
    public static IEnumerable<(byte[] Key, byte[] Value)> Sources(MetadataReader rows, byte[] from)
        => Tables.SelectMany(table => rows.Walk([table], from));

    public static byte[] KeyOf(IndexKind kind, string name = "", params ReadOnlySpan<byte> rest)
        => [KeySchema.IndexTable, (byte)kind, .. Encoding.UTF8.GetBytes(name), 0, .. rest];

    /// <param name="key">Of the row.</param>
    /// <param name="value">Null if the row does not exist.</param>
    public static IndexEntries Of(byte[] key, byte[]? value)
    {
        var entries = new IndexEntries();
        switch (value is null ? KeySchema.MetaTable : key[0])
        {
            case KeySchema.BucketTable when BucketRow.Parser.ParseFrom(value) is { Dropped: false } bucket:
                entries.Add(bucket, key[1..]);
                break;
            case KeySchema.IdentityTable when key[1] == (byte)IdentityType.IdentityUser:
                entries.Count(IndexKind.UserSums);
                break;
            case KeySchema.MigrationTable when MigrationRow.Parser.ParseFrom(value) is var migration && IsRunning(migration):
                entries.Keys.Add(KeyOf(IndexKind.RunningMigration, migration.Move.Remote, key.AsSpan(1)));
                entries.Count(IndexKind.MigrationSums);
                break;
            case KeySchema.StreamTable:
                entries.Add(ReplicationStreamRow.Parser.ParseFrom(value), key[1..]);
                break;
            case KeySchema.InboundStreamTable when InboundStreamRow.Parser.ParseFrom(value).KeyId is var keyId:
                entries.Keys.Add(KeyOf(IndexKind.InboundByKey, keyId, key.AsSpan(1)));
                entries.Count(IndexKind.InboundSums, keyId);
                break;
            case KeySchema.RewindTable when RewindRow.Parser.ParseFrom(value) is { Setting.KeepSeconds: > 0 } state:
                entries.Add(state, key[1..]);
                break;
        }

        return entries;
    }

    /// <summary>True while a migration needs its source.</summary>
    public static bool IsRunning(MigrationRow migration) => migration.Move.Phase < MigrationPhase.Sweeping;

    public static IEnumerable<string> TargetsOf(BucketRow bucket)
        => bucket.Links.Concat(bucket.FormerLinks).Where(link => !link.Site).Select(link => link.Target);

    public static IEnumerable<string> EventTargetsOf(BucketRow bucket)
        => bucket.Notifications?.Rules.Select(rule => rule.Target).Distinct() ?? [];

    private void Add(BucketRow bucket, byte[] name)
    {
        Keys.Add(KeyOf(IndexKind.BucketByOwner, bucket.Owner, name));
        Keys.AddRange(TargetsOf(bucket).Distinct().Select(target => KeyOf(IndexKind.BucketByTarget, target, name)));
        foreach (string target in EventTargetsOf(bucket))
            Keys.Add(KeyOf(IndexKind.BucketByEvents, $"{bucket.Owner}\0{target}", name));
    }

    private void Add(ReplicationStreamRow stream, byte[] id)
    {
        Keys.Add(KeyOf(IndexKind.StreamByBucket, stream.Bucket, id));
        Keys.Add(KeyOf(IndexKind.StreamByRemote, stream.Remote, id));
        if (!stream.IsQuiet)
            Keys.Add(KeyOf(IndexKind.BusyStream, "", id));
        if (!stream.Site)
            Keys.Add(KeyOf(IndexKind.StreamByTarget, stream.Target, id));
        if (!stream.Site || stream.State == ReplicationStreamState.Removed)
            return;
        Share = (KeyOf(IndexKind.SiteStreamSums, stream.Remote), new StreamTotals().Add(stream).Sums);
        if (stream.Checked is not { } check)
            return;
        AddOrdered(IndexKind.SiteStreamByComparisonStart, stream.Remote, check.StartedMs, id);
        AddOrdered(IndexKind.SiteStreamByComparisonEnd, stream.Remote, check.EndedMs, id);
    }

    private void Add(RewindRow state, byte[] id)
    {
        Share = (KeyOf(IndexKind.RewindSums), state.ToSums());
        AddOrdered(IndexKind.RewindByWindow, "", state.Setting.KeepSeconds, id);
        if (state.NoticeUntilMs > 0)
            AddOrdered(IndexKind.RewindByNotice, "", state.NoticeUntilMs, id);
    }

    private void AddOrdered(IndexKind kind, string name, long number, byte[] id)
        => Keys.Add(KeyOf(kind, name, [.. KeySchema.BytesOf((ulong)number), .. id]));

    private void Count(IndexKind kind, string name = "") => Share = (KeyOf(kind, name), new Sums { Values = { 1 } });
}
