using Google.Protobuf;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Rewind;

/// <summary>A history at feature level 5, with the changes of one principal to undo.</summary>
public abstract class RestoreBench : HistoryBench
{
    private protected static readonly StartRestore Undelete =
        new() { Point = new() { Bucket = "b" }, Mode = RestoreMode.Undelete };
    private protected static readonly EventOrigin Script = new() { Principal = "script" };

    protected RestoreBench() => Run(new() { RaiseLevel = new() { Level = Feature.UndoableRestores } });

    public static TheoryData<Versioning> Versionings => [.. Enum.GetValues<Versioning>()];

    private protected static StartRestore Incident(BucketRow bucket, ulong first, ulong last) => new()
    {
        Point = new() { BucketId = bucket.Id, BeforeChange = first },
        Mode = RestoreMode.Exact,
        Incident = new() { FirstChange = first, LastChange = last, Principal = Script.Principal },
    };

    private protected ulong Delete(params string[] keys) => Run(new()
    {
        DeleteVersions = new() { Bucket = "b", Origin = Script, Items = { keys.Select(key => new DeleteItem { Key = key }) } },
    }).Index;

    private protected ulong Rename(string from, string to)
        => Run(new() { RenameKey = new() { Bucket = "b", Source = from, Destination = to, Origin = Script } }).Index;

    private protected void SetAcl(string key, string acl)
        => Run(new() { UpdateVersion = new() { Bucket = "b", Key = key, Acl = acl, Origin = Script } });

    private protected void Overwrite(BucketRow bucket, string key)
    {
        Command put = Bench.PutCommand(bucket, key, "script");
        put.PutVersion.Origin = Script;
        Run(put);
    }

    private protected void EvictAll(BucketRow bucket, EvictionPass pass)
    {
        var find = new FindEvictable { BucketId = bucket.Id, Pass = pass, Until = Bench.Index, Bytes = long.MaxValue };
        Change(new() { Evict = Ask(new() { Evictable = new(find) { NowMs = Bench.NowMs } }).Rewind.Evictable });
    }

    private protected List<string> LeftOut(RestoreRow job, ByteString? after = null)
    {
        RewindPage page = Ask(new() { LeftOut = new() { RestoreId = job.Id, After = after ?? ByteString.Empty } }).Rewind;
        return [.. page.Keys.Select(one => $"{one.Key} {one.Result}"), .. page.Next.IsEmpty ? [] : LeftOut(job, page.Next)];
    }
}
