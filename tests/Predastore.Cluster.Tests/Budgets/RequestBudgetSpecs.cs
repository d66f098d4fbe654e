using System.Diagnostics;
using System.Text;
using System.Xml.Linq;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Budgets;

/// <summary>
/// No main request may get more expensive unnoticed. Background work only adds to a count, so the lowest of several tries is that
/// of the request. With WRITE_BUDGETS=1 the test writes the table.
/// </summary>
[Trait("Tier", "Quick")]
[Collection(Alone.Name)]
public sealed class RequestBudgetSpecs : IAsyncLifetime
{
    private const int TriesMin = 3, TriesToWrite = 32, DeletedKeys = 10;

    // Longer than a burst of background work, even on a busy machine.
    private static readonly TimeSpan Patience = WaitLimit.Seconds(10);
    private static readonly bool Writes = Environment.GetEnvironmentVariable("WRITE_BUDGETS") == "1";

    private readonly byte[] _small = Noise.Next(1 << 10), _copied = Noise.Next(64 << 10), _coded = Noise.Next(1 << 20);
    private InProcessCluster _cluster = null!;
    private int _gateway, _keys;

    // The test has failed, so the remaining requests need not wait again.
    private bool _hasMissed;

    public async Task InitializeAsync() => _cluster = await InProcessCluster.StartAsync();

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Main_requests_should_stay_within_their_budgets()
    {
        _gateway = await _cluster.FollowerAsync();
        foreach (string bucket in (string[])["/plain", "/versioned", "/policy"])
            Send(HttpMethod.Put, bucket);
        Send(HttpMethod.Put, "/versioned", "versioning=", Xml("VersioningConfiguration", new XElement("Status", "Enabled")));
        Send(HttpMethod.Put, "/policy", "policy=", LargePolicy());
        Dictionary<string, long[]> budgets = Writes ? [] : BudgetTable.Read(), counted = [];

        foreach ((string name, Func<Action> prepare) in Requests())
        {
            _gateway = await _cluster.FollowerAsync();
            counted[name] = budgets.TryGetValue(name, out long[]? budget) ? Lowest(prepare, budget) : Usual(prepare);
        }

        if (Writes)
            BudgetTable.Write(budgets = counted);
        Assert.Equal(budgets.Keys, counted.Keys);
        string[] differences = [.. counted.SelectMany(
            row => BudgetTable.Differences(budgets[row.Key], row.Value).Select(what => $"{row.Key}: {what}"))];
        Assert.True(differences.Length == 0, $"{string.Join('\n', differences)}\nIf that is intended, run with WRITE_BUDGETS=1.");
    }

    private static byte[] Xml(string root, params IEnumerable<XElement> content)
        => Encoding.UTF8.GetBytes(new XElement(root, content).ToString());

    private static byte[] LargePolicy()
    {
        IEnumerable<string> statements = Enumerable.Range(0, 100).Select(team
            => $$"""{"Effect":"Deny","Principal":"*","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::policy/{{team}}/*"}""");
        return Encoding.UTF8.GetBytes($$"""{"Version":"2012-10-17","Statement":[{{string.Join(',', statements)}}]}""");
    }

    // Each function does what must precede the request, and returns the request.
    private (string Name, Func<Action> Prepare)[] Requests() =>
    [
        ("PUT 1 KiB", () => Put(NewKey(), _small)),
        ("PUT 64 KiB", () => Put(NewKey(), _copied)),
        ("PUT 1 MiB", () => Put(NewKey(), _coded)),
        ("PUT 1 KiB, versioned", () => Put(NewKey("versioned"), _small)),
        ("PUT 64 KiB, overwrite", () => Put(Stored(_copied), _copied)),
        ("PUT 1 KiB, no replica", () => Put(NewKey(), _small, InProcessCluster.WithoutReplica)),
        ("HEAD", () => Request(HttpMethod.Head, Stored(_small))),
        ("GET 1 KiB", () => Request(HttpMethod.Get, Stored(_small))),
        ("GET 64 KiB", () => Request(HttpMethod.Get, Stored(_copied))),
        ("GET 1 MiB", () => Request(HttpMethod.Get, Stored(_coded))),
        ("GET 1 KiB, no replica", () => Request(HttpMethod.Get, Stored(_small), node: InProcessCluster.WithoutReplica)),
        ("GET 1 KiB, no replica, large policy",
            () => Request(HttpMethod.Get, Stored(_small, "policy"), node: InProcessCluster.WithoutReplica)),
        ("ListObjectsV2, 3 keys", () => Request(HttpMethod.Get, "/plain", "list-type=2&max-keys=3")),
        ("DELETE 64 KiB", () => Request(HttpMethod.Delete, Stored(_copied))),
        ($"DeleteObjects, {DeletedKeys} of 1 KiB", DeleteMany),
        ("UploadPart 1 MiB", UploadPart),
    ];

    private long[] Lowest(Func<Action> prepare, long[] budget)
    {
        long[] lowest = _cluster.Count(prepare());
        var watch = Stopwatch.StartNew();
        for (int tries = 1; tries < TriesMin || (!_hasMissed && watch.Elapsed < Patience && Differs()); tries++)
            lowest = [.. lowest.Zip(_cluster.Count(prepare()), Math.Min)];
        _hasMissed |= Differs();
        return lowest;

        bool Differs() => BudgetTable.Differences(budget, lowest).Any();
    }

    // Not the lowest count, because now and then a random key finds its fence in the cache.
    private long[] Usual(Func<Action> prepare)
    {
        long[][] tries = [.. Enumerable.Range(0, TriesToWrite).Select(_ => _cluster.Count(prepare()))];
        return [.. tries[0].Select((_, column) => tries.Select(one => one[column]).Order().ElementAt(TriesToWrite / 4))];
    }

    private Action DeleteMany()
    {
        IEnumerable<string> keys = Enumerable.Range(0, DeletedKeys).Select(_ => Stored(_small)["/plain/".Length..]);
        byte[] document = Xml("Delete", keys.Select(key => new XElement("Object", new XElement("Key", key))));
        return Request(HttpMethod.Post, "/plain", "delete=", document);
    }

    private Action UploadPart()
    {
        string key = NewKey(), created = Encoding.UTF8.GetString(Send(HttpMethod.Post, key, "uploads=").Span);
        string id = XElement.Parse(created).Elements().Single(field => field.Name.LocalName == "UploadId").Value;
        return Request(HttpMethod.Put, key, $"partNumber=1&uploadId={Uri.EscapeDataString(id)}", _coded);
    }

    private string NewKey(string bucket = "plain") => $"/{bucket}/documents/object-{++_keys:d6}";

    private string Stored(byte[] body, string bucket = "plain")
    {
        string key = NewKey(bucket);
        Put(key, body)();
        return key;
    }

    private Action Put(string key, byte[] body, int? node = null) => Request(HttpMethod.Put, key, "", body, node);

    private Action Request(HttpMethod method, string path, string query = "", byte[]? body = null, int? node = null)
        => () => _cluster.Send(node ?? _gateway, method, path, query, body);

    private ReadOnlyMemory<byte> Send(HttpMethod method, string path, string query = "", byte[]? body = null)
        => _cluster.Send(_gateway, method, path, query, body);
}
