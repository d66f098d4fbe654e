using System.Net;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication.S3;
using Predastore.Http.Outbound;
using Predastore.Http.Remotes;
using Predastore.Http.Replication.S3;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Remotes;

namespace Predastore.Http.Tests.Replication.S3;

/// <summary>The error responses of cloud services. Tested only against a mock of B2 and R2.</summary>
public sealed class RejectingTargetSpecs
{
    private const string NoTagging = "Unsupported header 'x-amz-tagging' received for this API call.";

    [Theory]
    [InlineData(400, "InvalidPart", "All non-trailing parts must have the same length.", Rejection.Parts)]
    [InlineData(400, "InvalidArgument", NoTagging, Rejection.Tagging)]
    [InlineData(501, "NotImplemented", "Header 'x-amz-website-redirect-location' not implemented", Rejection.Header)]
    [InlineData(403, "AccessDenied", "No permission for x-amz-tagging", Rejection.None)]
    public void Error_response_should_show_what_the_target_rejects(int status, string code, string message, Rejection wanted)
    {
        using var target = new ScriptedStore(_ => null);
        using S3TargetStore store = Open(target);
        using var response = new RemoteResponse(
            new HttpResponseMessage((HttpStatusCode)status), Encoding.UTF8.GetBytes(ErrorOf(code, message)));

        Assert.Equal(wanted, store.RefusalOf(response, "write").Rejection);
    }

    [Fact]
    public async Task Tagged_object_should_arrive_where_tagging_gets_400()
    {
        List<string> stored = [];
        using var target = new ScriptedStore(head => head.Split('\n')[0] switch
        {
            _ when head.Contains("tagging", StringComparison.Ordinal)
                => ScriptedStore.Answer(400, ErrorOf("InvalidArgument", NoTagging)),
            var line when line.StartsWith("PUT", StringComparison.Ordinal) => Store(head),
            var line when line.StartsWith("HEAD", StringComparison.Ordinal) => stored.Count == 0
                ? ScriptedStore.Answer(404)
                : ScriptedStore.Answer(200, "", [.. stored]),
            _ => ScriptedStore.Answer(200, "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>"),
        });
        using var cluster = new ModelStore();
        using var source = new S3TargetSource(cluster);
        await source.CreateAsync();
        await source.LinkAsync(deletes: true);
        source.Connect(Open(target));
        string id = await source.PutAsync("k", [""], new VersionRow { Tags = { new Pair { Name = "a", Value = "1" } } });
        await source.DrainAsync();
        Assert.Equal(["k: tag:a"], await source.DroppedAsync());

        await source.UpdateAsync("k", id, new UpdateVersion { SetTags = true, Tags = { new Pair { Name = "b", Value = "2" } } });
        await source.DrainAsync();
        Assert.Equal(["k: tag:b"], await source.DroppedAsync());
        Assert.Equal(2, target.Requests.Count(request => request.StartsWith("PUT", StringComparison.Ordinal)));

        string Store(string head)
        {
            stored = [.. head.Split('\n').Where(line => line.StartsWith("x-amz-meta-", StringComparison.Ordinal)), "ETag: \"e\""];
            return ScriptedStore.Answer(200, "", stored[^1]);
        }
    }

    private static string ErrorOf(string code, string message)
        => $"<Error><Code>{code}</Code><Message>{message}</Message></Error>";

    private static S3TargetStore Open(ScriptedStore target)
    {
        var row = new RemoteRow { Name = "far", Address = target.Address, Region = "here", KeyId = "key" };
        return new(row, "secret", target.Client.Connection, AddressFilter.IsLinkLocal);
    }
}
