using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Actors.Tests.Metadata;

namespace Predastore.Actors.Tests.Sites;

/// <summary>Two clusters on one clock. East has a remote for west, with a key of a site.</summary>
internal sealed class SitePair : IDisposable
{
    private readonly List<TestSite> _all;
    private int _keys;

    public SitePair()
    {
        const string KeyId = "LINK-SITE0000000000000001";
        (East, West) = (new TestSite(this, "east", 1), new TestSite(this, "west", 2));
        _all = [East, West];
        West.Must(new Command
        {
            PutLinkKey = new()
            {
                Id = KeyId,
                Name = "east",
                Site = true,
                Deletes = true,
                Secret = West.Wrap("s")
            }
        });
        East.Must(new Command { PutRemote = new() { Name = "dr", Address = West.Name, KeyId = KeyId, Secret = East.Wrap("s") } });
    }

    public FakeTimeProvider Time { get; } = new(DateTimeOffset.FromUnixTimeMilliseconds(Bench.Start));

    public long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    public TestSite East { get; private set; }

    public TestSite West { get; private set; }

    /// <summary>False loses a request.</summary>
    public Func<ReplicationRequest, bool> Carries { get; set; } = _ => true;

    /// <summary>False loses the response to a request.</summary>
    public Func<ReplicationRequest, bool> Answers { get; set; } = _ => true;

    /// <summary>Requests stay on the line until it ends.</summary>
    public Task Stall { get; set; } = Task.CompletedTask;

    public Task BeginJoinAsync(bool allowsDifferences = false)
        => East.Control.JoinAsync("dr", new RemoteRow { Name = "back", Address = East.Name }, allowsDifferences, default);

    public async Task JoinAsync()
    {
        await BeginJoinAsync();
        await RunAsync();
    }

    /// <summary>Lets both sites work. A round is a second.</summary>
    public async Task RunAsync(int rounds = 5, bool withObjects = true)
    {
        for (int round = 0; round < rounds; round++)
        {
            Time.Advance(TimeSpan.FromSeconds(1));
            foreach (TestSite site in (TestSite[])[East, West])
            {
                await site.RoundAsync();
                if (withObjects)
                    await site.SendObjectsAsync();
            }
        }
    }

    public void Cut(bool isCut = true) => Carries = _ => !isCut;

    public async Task<IList<SiteNote>> RejoinAsync(bool givesUp = false)
    {
        await West.Control.RejoinAsync(givesUp, default);
        await RunAsync(8);
        return (await West.Control.NotesAsync(ByteString.Empty, default)).Result.Site.Notes;
    }

    public void AssertEqual()
    {
        Assert.Equal(East.Buckets, West.Buckets);
        foreach (string bucket in East.Buckets)
        {
            Assert.Equal(East.Bucket(bucket)!.Uid, West.Bucket(bucket)!.Uid);
            Assert.Equal(VersionsOf(East, bucket), VersionsOf(West, bucket));
        }
    }

    /// <summary>Raises sites to feature level 4.</summary>
    public void Upgrade(bool east = true, bool west = true)
    {
        foreach (TestSite site in new[] { East, West }.Where(site => site == East ? east : west))
            site.Must(new Command { RaiseLevel = new RaiseLevel { Level = 4 } });
    }

    /// <summary>Raises both sites from feature level 3.</summary>
    public void Upgrade(uint to)
    {
        for (uint level = 4; level <= to; level++)
            _all.ForEach(site => site.Must(new Command { RaiseLevel = new RaiseLevel { Level = level } }));
    }

    /// <summary>A copy of the disks of a site. It can call the other site, but nobody calls it.</summary>
    public TestSite Copy(TestSite site)
    {
        var copy = new TestSite(this, site.Name, (byte)(site.Name == East.Name ? 1 : 2));
        List<MetadataEntry> rest = site.Bench.Log[copy.Bench.Log.Count..];
        copy.Bench.Store.Apply(rest);
        copy.Bench.Log.AddRange(rest);
        _all.Add(copy);
        return copy;
    }

    /// <summary>A snapshot of a running site, with all that it has in memory.</summary>
    public TestSite Suspend(TestSite site)
    {
        Use(Copy(site));
        return site;
    }

    /// <summary>Gives a copy the address of its site.</summary>
    public TestSite Use(TestSite copy) => copy.Name == East.Name ? East = copy : West = copy;

    /// <summary>Revokes the key with which a site calls the other one, and gives it a new one.</summary>
    public void ReplaceKey(TestSite source, TestSite target)
    {
        RemoteRow remote = source.View.Page.Remote;
        string id = $"LINK-{++_keys:D20}";
        var key = new ReplicationKeyRow { Id = id, Name = source.Name, Site = true, Deletes = true, Secret = target.Wrap("new") };
        target.Must(new Command { RemoveLinkKey = new() { Id = target.Key.Id } });
        target.Must(new Command { PutLinkKey = key });
        source.Must(new Command { PutRemote = new RemoteRow(remote) { KeyId = id, Secret = source.Wrap("new") } });

        // A test site keeps its connection until it restarts.
        Use(Copy(source));
    }

    public void Dispose() => _all.ForEach(site => site.Dispose());

    private static IEnumerable<VersionRow> VersionsOf(TestSite site, string bucket)
        => site.Bench.Ask(new Query { ListVersions = new ListVersions { Bucket = bucket, AllVersions = true, Limit = 99 } })
            .Entries
            .Select(entry => new VersionRow(entry.Version) { BucketId = 0, Since = 0 });
}
