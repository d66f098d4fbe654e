using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Xml.Linq;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Tests.Wire;
using Predastore.Shards.Crypto;
using Predastore.Testing;

namespace Predastore.Http.Tests.Iam;

/// <summary>Which tokens open, before and after the end of an upgrade.</summary>
public sealed class SessionTokenSpecs : IAsyncLifetime
{
    private const uint Before = Feature.SessionTokenKey - 1, After = Feature.SessionTokenKey;
    private const string Invalid = "400 InvalidToken";

    private readonly IamDoor _door = new();

    private MasterKeys Masters => _door.Door.Gate.Masters;

    public Task InitializeAsync() => _door.InitializeAsync();

    public Task DisposeAsync() => _door.DisposeAsync();

    [Fact]
    public async Task Secret_and_its_blob_from_the_metadata_should_not_make_a_token()
    {
        const string Secret = "a-chosen-secret-of-32-characters";
        await _door.AdminAsync("SetUser", ("UserName", "app"), ("AccessKeyId", "app"), ("SecretAccessKey", Secret));
        var find = new FindIdentities { Names = { new IdentityName { Kind = IdentityType.IdentityKey, Id = "app" } } };
        QueryResult found = await _door.Door.Store.QueryAsync(new Query { FindIdentities = find }, default);
        byte[] blob = found.Identities[0].Secret.ToByteArray();
        Session root = RootSession(TimeSpan.Zero);
        AccessKey forged = KeyOf(root with { Token = TokenOf(root, Encoding.ASCII.GetBytes(Secret), blob) });

        Assert.Equal(Invalid, await ListAsync(forged));

        // The token is well formed, so only the level has refused it.
        _door.Door.Store.FeatureLevel = Before;
        Assert.Equal("200", await ListAsync(forged));
    }

    [Fact]
    public async Task Old_form_should_be_issued_until_the_upgrade_is_finished_and_then_end_also_in_caches()
    {
        _door.Door.Store.FeatureLevel = Before;
        IamReply issued = await _door.DoneAsync("GetSessionToken");
        AccessKey old = _door.Session(issued);
        Assert.Equal(Masters.Current.SecretsId, KeyIdOf(issued["SessionToken"]));
        Assert.Equal("200", await ListAsync(old));

        _door.Door.Store.FeatureLevel = After;
        Assert.Equal([Invalid, Invalid], [await ListAsync(old), await _door.S3Async(old, "GET", "/", at: _door.Other)]);
        AccessKey renewed = _door.Session(await _door.DoneAsync("GetSessionToken"));
        Assert.Equal("200", await ListAsync(renewed));

        // The other node has not heard of the new level yet.
        _door.Door.Store.FeatureLevel = Before;
        Assert.Equal("200", await _door.S3Async(renewed, "GET", "/", at: _door.Other));
    }

    [Theory]
    [InlineData(Before)]
    [InlineData(After)]
    public async Task Token_from_the_future_should_be_refused(uint level)
    {
        _door.Door.Store.FeatureLevel = level;
        Assert.Equal("200", await ListAsync(KeyOf(SessionTokens.Seal(Masters, level, RootSession(TimeSpan.FromMinutes(5))))));
        Assert.Equal(Invalid, await ListAsync(KeyOf(SessionTokens.Seal(Masters, level, RootSession(TimeSpan.FromHours(1))))));
    }

    [Theory]
    [InlineData(Before, After)]
    [InlineData(After, Before)]
    public void Token_of_a_pair_of_sites_should_open_at_a_site_with_another_level(uint here, uint there)
    {
        using var pair = new KeyWrap(Noise.Next(32), "pair");
        using var other = new MasterKeys(new MasterKey(Noise.Next(MasterKey.SizeBytes)));
        Session session = SessionTokens.Seal(Masters, here, RootSession(TimeSpan.Zero), pair);
        Assert.Null(SessionTokens.Open(other, there, session.Token));
        Session opened = SessionTokens.Open(other, there, session.Token, pair)!;
        Assert.Equal((session.Secret, false), (opened.Secret, SessionTokens.HasLostItsKey(other, there, opened)));
    }

    [Fact]
    public async Task Token_of_a_pair_should_end_with_the_pair_also_in_caches_and_in_the_next_pair()
    {
        await JoinAsync();
        IamReply reply = await _door.DoneAsync("GetSessionToken");
        AccessKey first = _door.Session(reply);
        Assert.Equal(["200", "200"], [await ListAsync(first), await _door.S3Async(first, "GET", "/", at: _door.Other)]);

        Identities identities = _door.Door.Gate.Identities;
        AccessKey caller = (await identities.FindCallerAsync(first.Id, reply["SessionToken"], default))!;
        Session record = Session.FromRecord(caller.Session!.ToRecord());
        Assert.NotNull(await identities.ReadAsync(record, default));

        SitePage site = (await _door.Door.Store.QueryAsync(new Query { GetSite = new() }, default)).Site;
        await RunAsync(new() { ChangeSite = new() { Leave = true, Era = site.Row.Era } });
        Assert.NotEqual("200", await ListAsync(first));
        Assert.Null(await identities.ReadAsync(record, default));
        await JoinAsync();
        Assert.NotEqual("200", await _door.S3Async(first, "GET", "/", at: _door.Other));

        async Task JoinAsync()
        {
            ByteString key = ByteString.CopyFrom(Masters.Wrap(KeyPurpose.StoredSecret, Noise.Next(32)));
            var standby = new SiteState { ClusterId = key, Role = SiteRole.SiteStandby };
            await RunAsync(new() { PutRemote = new() { Name = "dr", Address = "http://127.0.0.1:1", Secret = key } });
            await RunAsync(new() { ChangeSite = new() { Lead = new() { Remote = "dr", Peer = standby, SessionKey = key } } });
        }

        async Task RunAsync(Command command)
            => Assert.Equal(ResultCode.ResultOk, (await _door.Door.Store.ExecuteAsync(command, default)).Code);
    }

    [Fact]
    public void Token_should_open_during_a_rotation_and_not_after_it()
    {
        byte[] next = Noise.Next(MasterKey.SizeBytes);
        using MasterKeys during = new(new MasterKey(next), new MasterKey(new byte[MasterKey.SizeBytes]));
        string token = SessionTokens.Seal(Masters, After, RootSession(TimeSpan.Zero)).Token;
        Assert.NotNull(SessionTokens.Open(during, After, token));
        during.Renew(new MasterKeys(new MasterKey(next)));
        Assert.Null(SessionTokens.Open(during, After, token));
    }

    private static ulong KeyIdOf(string token)
    {
        byte[] bytes = Convert.FromBase64String(token);
        return KeyWrap.KeyIdOf(bytes.AsSpan(2, bytes[1]));
    }

    private static Session RootSession(TimeSpan ahead)
    {
        DateTimeOffset issued = DateTimeOffset.UtcNow + ahead;
        string account = WireDoor.Main.Account.Id;
        return new Session
        {
            Id = $"ASIA{IamCast.NewName()}",
            Secret = "secret",
            Account = account,
            Kind = IdentityType.IdentityAccount,
            Principal = account,
            IssuedMs = issued.ToUnixTimeMilliseconds(),
            ExpiresMs = issued.AddHours(1).ToUnixTimeMilliseconds(),
        };
    }

    private static string TokenOf(Session session, byte[] key, byte[] wrapped)
    {
        using var packed = new MemoryStream();
        using (var deflate = new DeflateStream(packed, CompressionLevel.Fastest, leaveOpen: true))
            JsonSerializer.Serialize(deflate, session, SessionJson.Default.Session);
        byte[] nonce = new byte[12], tag = new byte[16], text = packed.ToArray();
        using var cipher = new AesGcm(key, tag.Length);
        cipher.Encrypt(nonce, text, text, tag);
        return Convert.ToBase64String([1, (byte)wrapped.Length, .. wrapped, .. nonce, .. tag, .. text]);
    }

    private AccessKey KeyOf(Session session) => _door.Session(new IamReply(200, new XElement(
        "Credentials", new XElement("AccessKeyId", session.Id), new XElement("SecretAccessKey", session.Secret),
        new XElement("SessionToken", session.Token))));

    private Task<string> ListAsync(AccessKey key) => _door.S3Async(key, "GET", "/");
}
