using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Aliases;

/// <summary>A gateway with rewind on, the bucket <c>photos</c>, and a command clock that only the test advances.</summary>
public abstract class HistoryGateway : IAsyncLifetime
{
    protected const string Denied = "403 AccessDenied";

    private long _second = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
    private int _users;

    protected IamDoor Iam { get; } = new();

    protected ModelStore Store => Iam.Door.Store;

    protected ulong BucketId { get; private set; }

    public async Task InitializeAsync()
    {
        await Iam.InitializeAsync();
        Store.NowMs = () => _second * 1000;
        var set = new SetRewind { Setting = new() { KeepSeconds = 3600 } };
        await Store.ExecuteAsync(new() { ChangeRewind = new() { Set = set } }, default);
        await OkAsync("PUT photos");
        BucketId = (await Store.QueryAsync(new() { GetBucket = new() { Name = "photos" } }, default)).Bucket.Id;
    }

    public Task DisposeAsync() => Iam.DisposeAsync();

    /// <summary>A statement. Resources are separated by spaces, and are bucket paths unless they are ARNs.</summary>
    protected static string Statement(string effect, string actions, string resources = "photos photos/*", string more = "")
    {
        IEnumerable<string> arns = resources.Split(' ').Select(one => one.Contains(':') ? one : "arn:aws:s3:::" + one);
        return $$"""{"Effect": "{{effect}}", "Action": {{List(actions.Split(' '))}}, "Resource": {{List(arns)}}{{more}}}""";

        static string List(IEnumerable<string> items) => $"[\"{string.Join("\", \"", items)}\"]";
    }

    protected static string Policy(params string[] statements)
        => $$"""{"Version": "2012-10-17", "Statement": [{{string.Join(", ", statements)}}]}""";

    protected static string If(string key, string value) => $$""", "Condition": {"StringLike": {"{{key}}": "{{value}}"} }""";

    /// <summary>Advances the clock, and returns the alias that shows everything up to now.</summary>
    protected string Snapshot(bool byId = false) => RewindAlias.Format("photos", BucketId, byId, ++_second);

    /// <summary>A call of the root, written as <c>METHOD path?query</c>.</summary>
    protected S3Call Call(string line, string body = "", params (string, string)[] headers)
    {
        string[] words = line.Split(' ', '?', '&');
        S3Call call = Iam.Door.Call(words[0], "/" + words[1], Encoding.UTF8.GetBytes(body));
        return call with { Query = words[2..], Headers = headers };
    }

    protected async Task<RawAnswer> OkAsync(string line, string body = "", params (string, string)[] headers)
    {
        RawAnswer answer = await Call(line, body, headers).SendAsync();
        Assert.True(answer.Status is 200 or 204 or 206, $"{line}: {answer.Status} {answer.Body}");
        return answer;
    }

    /// <summary>The status and the error code of a call.</summary>
    protected async Task<string> AskAsync(AccessKey? caller, string line, params (string, string)[] headers)
        => (await (Call(line, "", headers) with { Key = caller }).SendAsync()).ToString().Trim();

    protected async Task<AccessKey> UserAsync(params string[] statements)
    {
        string name = $"user{++_users}";
        AccessKey key = await Iam.UserAsync(name);
        await Iam.DoneAsync("PutUserPolicy", ("UserName", name), ("PolicyName", "own"), ("PolicyDocument", Policy(statements)));
        return key;
    }

    protected Task TagAsync(string target, string value) => OkAsync(
        $"PUT {target}?tagging", $"<Tagging><TagSet><Tag><Key>class</Key><Value>{value}</Value></Tag></TagSet></Tagging>");

    protected Task EnableVersioningAsync()
        => OkAsync("PUT photos?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");

    protected Task CompleteAsync(string upload, string etag) => OkAsync($"POST {upload}",
        $"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>");

    /// <summary>The rewind log, oldest first.</summary>
    protected async Task<IEnumerable<PastRow>> LogAsync()
    {
        var log = new ListPast { BucketId = BucketId, Limit = 99 };
        return (await Store.QueryAsync(new() { Rewind = new() { Log = log } }, default)).Rewind.Log.Reverse();
    }
}
