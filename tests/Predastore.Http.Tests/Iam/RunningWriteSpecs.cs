using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Tests.Iam.IamCast;

namespace Predastore.Http.Tests.Iam;

/// <summary>S3 writes whose caller loses a key or a permission between the check and the commit.</summary>
public sealed class RunningWriteSpecs : IAsyncLifetime
{
    private static readonly AccessKey Ann = new("ann-key", "the-secret-of-ann", WireDoor.Main.Account);

    private readonly IamDoor _door = new();

    public static TheoryData<string, int> Changes => new()
    {
        { "SetKeyStatus AccessKeyId=ann-key Status=Inactive", 403 },
        { "SetUserStatus UserName=ann Status=Inactive", 403 },
        { "RevokePolicy UserName=ann PolicyName=bucket-rights", 403 },
        { "ImportAccessKey UserName=ann AccessKeyId=ann-key SecretAccessKey=another-secret", 403 },
        { "GrantRights UserName=ann MayRead.member.1=other", 200 },
        { "AddUser UserName=bob", 200 },
    };

    public async Task InitializeAsync()
    {
        await _door.InitializeAsync();
        await ChangeAsync($"SetUser UserName=ann AccessKeyId={Ann.Id} SecretAccessKey={Ann.Secret} MayWrite.member.1=photos");
        Assert.Equal("200", await _door.S3Async(WireDoor.Main, "PUT", "/photos"));
    }

    public Task DisposeAsync() => _door.DisposeAsync();

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task Upload_should_commit_only_if_its_caller_still_may(string change, int status)
    {
        _door.Door.Store.BeforeBody = _ => ChangeAsync(change);

        Assert.Equal(status, (await SendAsync("PUT", "/photos/cat")).Status);

        Assert.Equal(status == 200 ? "200" : "404 NoSuchKey", await _door.S3Async(WireDoor.Main, "GET", "/photos/cat"));
    }

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task Part_should_commit_only_if_its_caller_still_may(string change, int status)
    {
        string upload = (await SendAsync("POST", "/photos/cat", "uploads")).Element("UploadId");
        _door.Door.Store.BeforeBody = _ => ChangeAsync(change);

        Assert.Equal(status, (await SendAsync("PUT", "/photos/cat", "partNumber=1", $"uploadId={upload}")).Status);
    }

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task Other_write_should_commit_only_if_its_caller_still_may(string change, int status)
    {
        _door.Door.Store.BeforeCommand = () => ChangeAsync(change);

        Assert.Equal(status, (await SendAsync("POST", "/photos/cat", "uploads")).Status);
    }

    private Task<RawAnswer> SendAsync(string method, string path, params string[] query)
        => (_door.Door.Call(method, path, method == "PUT" ? [1, 2, 3] : []) with { Key = Ann, Query = query })
            .SendAsync();

    private async Task ChangeAsync(string line)
    {
        CallerScope.Leave();
        string[] words = line.Split(' ');
        await _door.AdminAsync(words[0], Form(words[1..]));
    }
}
