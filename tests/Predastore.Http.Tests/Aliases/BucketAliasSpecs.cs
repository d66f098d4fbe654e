using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Routing;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Aliases;

/// <summary>What a bucket alias serves and refuses.</summary>
public sealed class BucketAliasSpecs : HistoryGateway
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public async Task Alias_should_show_the_bucket_as_it_was(bool isVersioned, bool byId)
    {
        if (isVersioned)
            await EnableVersioningAsync();
        await OkAsync("PUT photos/k", "before", ("x-amz-tagging", "class=old"));
        string upload = "photos/d/parts?uploadId=" + (await OkAsync("POST photos/d/parts?uploads")).Element("UploadId");
        await CompleteAsync(upload, (await OkAsync($"PUT {upload}&partNumber=1", "part")).Headers["ETag"]);
        string[] reads = ["/k", "/k?tagging", "/d/parts?partNumber=1", "/d/parts?attributes", "", "?location", "?metadata=true",
            "?list-type=2&max-keys=1", "?list-type=2&delimiter=%2F", "?marker=e"];
        List<string> before = await ReadAsync("photos");
        string alias = Snapshot(byId);

        await TagAsync("photos/k", "new");
        await OkAsync("PUT photos/k", "after");
        await OkAsync("PUT photos/later", "after");
        await OkAsync("DELETE photos/d/parts");

        Assert.Equal(before, await ReadAsync(alias));
        Assert.Equal("404 NoSuchKey", await AskAsync(WireDoor.Main, $"GET {alias}/later"));
        Assert.Equal("fo", (await OkAsync($"GET {alias}/k", "", ("Range", "bytes=2-3"))).Body);
        Assert.DoesNotContain("x-amz-version-id", (await OkAsync($"HEAD {alias}/k")).Headers.Keys);
        await OkAsync($"HEAD {alias}");
        S3Call presigned = Call("GET k") with { Host = $"{alias}.{WireDoor.Domain}", Proof = Proof.Query };
        Assert.Equal("before", (await presigned.SendAsync()).Body);

        async Task<List<string>> ReadAsync(string bucket)
        {
            List<string> bodies = [];
            foreach (string read in reads)
            {
                RawAnswer answer = await OkAsync($"GET {bucket}{read}", "", ("x-amz-object-attributes", "ETag,ObjectParts"));
                bodies.Add(answer.Body.Replace(bucket, "", StringComparison.Ordinal));
            }

            return bodies;
        }
    }

    [Theory]
    [InlineData("/k", 1)]
    [InlineData("/k?tagging", 1)]
    [InlineData("", 2)]
    public async Task First_read_should_fix_the_time_and_later_ones_should_cost_as_much_as_live_reads(string read, int cost)
    {
        await OkAsync("PUT photos/k", "before");
        string alias = Snapshot();
        string first = (await OkAsync($"GET {alias}{read}")).Body;
        Func<long> now = Store.NowMs;
        Store.NowMs = () => now() - 1000;
        await OkAsync("PUT photos/k", "written under a slow clock", ("x-amz-tagging", "a=b"));

        (int queries, int commands) = (0, Store.Commands);
        Store.Bend = (query, _) => queries += query is { GetVersion: null, ListVersions: null, Rewind: null } ? 0 : 1;
        Assert.Equal((first, cost, commands), ((await OkAsync($"GET {alias}{read}")).Body, queries, Store.Commands));
    }

    [Fact]
    public async Task Copy_should_bring_back_an_old_object_without_moving_its_data()
    {
        await OkAsync("PUT photos/k", "before");
        (string, string) source = (Routes.CopySource, $"{Snapshot()}/k");
        await OkAsync("PUT photos/k", "after");

        RawAnswer copy = await OkAsync("PUT photos/k", "", source, ("x-amz-checksum-algorithm", "SHA256"));
        await OkAsync("PUT photos/k", "", source);
        await OkAsync("PUT other");
        string upload = "other/k?uploadId=" + (await OkAsync("POST other/k?uploads")).Element("UploadId");
        await CompleteAsync(upload, (await OkAsync($"PUT {upload}&partNumber=1", "", source)).Element("ETag"));

        Assert.Equal(Convert.ToBase64String(SHA256.HashData("before"u8)), copy.Element("ChecksumSHA256"));
        Assert.Equal(("before", "before"), ((await OkAsync("GET photos/k")).Body, (await OkAsync("GET other/k")).Body));
        Assert.Equal(2, Store.Bodies);
    }

    [Fact]
    public async Task Every_other_route_should_be_refused()
    {
        (string alias, int commands) = (Snapshot(), Store.Commands);
        SortedSet<string> served = new(StringComparer.Ordinal);
        foreach (Route route in Routes.All.Where(route => route.Scope is RouteScope.Bucket or RouteScope.Object))
        {
            string target = (route.Scope == RouteScope.Object ? "/k" : "")
                + (route.Subresource is "" ? "" : $"?{route.Subresource}=2");
            RawAnswer answer = await Call($"{route.Method} {alias}{target}", "", (route.Header ?? "x-any", "a/k")).SendAsync();
            if (answer.Code != "InvalidBucketName" && !answer.Body.Contains("alias is read-only", StringComparison.Ordinal))
                served.Add(route.Name);
        }

        Assert.Equal(
            "GetBucketLocation GetObject GetObjectAttributes GetObjectTagging HeadBucket HeadObject ListObjects ListObjectsV2 "
                + "Preflight", string.Join(' ', served));
        Assert.Equal(commands + 1, Store.Commands);
    }

    [Theory]
    [InlineData("photos-20200101t000000z-s3alias", "OutsideRewindWindow", "The earliest time is")]
    [InlineData("photos-20200101t000000z-s3alias/k", "OutsideRewindWindow", "The earliest time is")]
    [InlineData("photos-29990101t000000z-s3alias", "OutsideRewindWindow", "future")]
    [InlineData("photos-29990101t000000z-s3alias/k", "OutsideRewindWindow", "future")]
    [InlineData("photos-20200101t000000z-s3alias/k?versionId=null", "InvalidArgument", "Omit the version ID")]
    [InlineData("photos-yesterday-s3alias", "NoSuchBucket", "")]
    [InlineData("absent-20200101t000000z-s3alias/k", "NoSuchBucket", "")]
    public async Task Wrong_alias_should_get_a_clear_error(string target, string code, string advice)
    {
        RawAnswer answer = await Call($"GET {target}").SendAsync();

        Assert.Equal(code, answer.Code);
        Assert.Contains(advice, answer.Element("Message"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Alias_and_rename_should_be_refused_during_an_upgrade()
    {
        await OkAsync("PUT photos/k");
        Store.FeatureLevel = Feature.Rewind - 1;

        Assert.Equal("501 NotImplemented", await AskAsync(WireDoor.Main, $"GET {Snapshot()}/k"));
        Assert.Equal("501 NotImplemented", await AskAsync(WireDoor.Main, "PUT photos/c", (Routes.CopySource, $"{Snapshot()}/k")));
        Assert.Equal(
            "501 NotImplemented", await AskAsync(WireDoor.Main, "PUT photos/c?renameObject", (RenameSource.Header, "k")));
    }

    [Fact]
    public async Task Log_should_name_the_caller_of_every_change()
    {
        await OkAsync("PUT photos/k", "1");
        await OkAsync("PUT photos/k", "2");
        await OkAsync("PUT photos/k", new string('3', 2 << 20));
        await TagAsync("photos/k", "new");
        string upload = "photos/k?uploadId=" + (await OkAsync("POST photos/k?uploads")).Element("UploadId");
        await CompleteAsync(upload, (await OkAsync($"PUT {upload}&partNumber=1", "4")).Headers["ETag"]);
        await OkAsync("PUT photos/new?renameObject", "", (RenameSource.Header, "k"));
        await OkAsync("DELETE photos/new");

        PastRow[] log = [.. await LogAsync()];
        Assert.Equal(
            "Overwritten Overwritten Updated Overwritten Renamed Deleted", string.Join(' ', log.Select(row => row.Cause)));
        Assert.All(log, row => Assert.Equal((WireDoor.Main.Principal.Arn, "127.0.0.1"), (row.Principal, row.Address)));
    }
}
