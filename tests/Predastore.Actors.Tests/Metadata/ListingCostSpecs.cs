using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Queries;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>What a page costs, in moves of a cursor: the same however many keys there are behind what it shows.</summary>
public sealed class ListingCostSpecs
{
    private const int Folders = 20;

    [Theory]
    [InlineData("/", "", 50, 1)]
    [InlineData("/", "folder-07/", 50, 1)]
    [InlineData("", "folder-03/0000", 50, 1)]
    [InlineData("", "", 2, 30)]
    public void Page_should_cost_the_same_however_many_keys_and_versions_are_behind_it(
        string delimiter, string after, int keysPerFolder, int versionsPerKey)
    {
        var page = new ListVersions { Delimiter = delimiter, After = after, Limit = 10 };
        int many = Moves(keysPerFolder, versionsPerKey, page);
        Assert.Equal(Moves(keysPerFolder: 2, Math.Min(2, versionsPerKey), page), many);
        Assert.InRange(many, 10, 3 * 10);
    }

    private static int Moves(int keysPerFolder, int versionsPerKey, ListVersions page)
    {
        IOrderedKv database = new MemoryKvFactory().Open("/state", new OrderedKvOptions(WriteAheadLog: false));
        using var store = new MetadataStore(database);
        Execute(store, Bench.Init());
        Execute(store, new Command { CreateBucket = new CreateBucket { Name = "b", Owner = "me" } });
        Execute(store, new Command { UpdateBucket = new UpdateBucket { Name = "b", Versioning = Versioning.Enabled } });
        for (int i = 0; i < Folders * keysPerFolder * versionsPerKey; i++)
        {
            string key = $"folder-{i % Folders:d2}/{i / Folders % keysPerFolder:d4}";
            Execute(store, new Command { PutVersion = new PutVersion { Bucket = "b", Version = new VersionRow { Key = key, Owner = "me", Etag = "e" } } });
        }

        page.Bucket = "b";
        using var view = new CountingView(database.View());
        QueryResult result = new MetadataQueries(view).Answer(new Query { ListVersions = page });
        Assert.Equal(10, result.Entries.Count);
        return view.Moves;
    }

    private static void Execute(MetadataStore store, Command command) =>
        Assert.Equal(ResultCode.ResultOk, store.Apply([new MetadataEntry(store.AppliedIndex + 1, 1, command.ToByteArray())])[0].Code);
}
