using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;
using Predastore.Testing;

namespace Predastore.Http.Tests.Server;

/// <summary>Uploads over HTTP/2 whose end nobody has announced, or that have none.</summary>
public sealed class Http2UploadSpecs : DoorSpecs
{
    private static readonly TimeSpan Patience = WaitLimit.Seconds(20);

    private protected override async Task SetUpAsync()
        => Assert.Equal(200, (await _door.Call("PUT", "/bucket").SendAsync()).Status);

    /// <summary>As <c>curl -T -</c> sends standard input.</summary>
    [Theory]
    [InlineData("/bucket/piped", "", "some text")]
    [InlineData("/bucket/piped", "", "")]
    [InlineData("/bucket", "tagging", "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>")]
    public async Task Body_without_a_length_should_be_taken(string path, string query, string text)
    {
        S3Call put = _door.Call("PUT", path) with
        {
            Payload = "UNSIGNED-PAYLOAD", Host = _door.Https.Authority, Query = query.Length > 0 ? [query] : [], Length = -1,
        };
        await using RawHttp2 http2 = await RawHttp2.ConnectAsync(_door);
        Assert.InRange(await http2.SendAsync(put with { Body = System.Text.Encoding.UTF8.GetBytes(text) }, declared: null), 200, 204);
        RawAnswer stored = await (_door.Call("GET", path) with { Query = put.Query }).SendAsync();
        Assert.Equal((200, true), (stored.Status, query.Length > 0 ? stored.Body.Contains("<Key>a</Key>", StringComparison.Ordinal) : stored.Body == text));
    }

    /// <summary>Phones lose their network all day: nobody needs a stack for that.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Client_that_dies_should_leave_one_short_line(bool reset)
    {
        WireDoor door = await WireDoor.StartAsync();
        Assert.Equal(200, (await door.Call("PUT", "/bucket").SendAsync()).Status);
        S3Call put = door.Call("PUT", "/bucket/dying") with { Payload = "UNSIGNED-PAYLOAD", Host = door.Https.Authority };
        for (int i = 0; i < 4; i++)
        {
            int before = door.Store.Bodies;
            RawHttp2 http2 = await RawHttp2.ConnectAsync(door);
            await http2.BeginAsync(put with { Body = new byte[1000] }, declared: 2 << 20);
            await Waiting.UntilAsync(() => door.Store.Bodies > before, "the upload has begun");
            if (reset)
                await http2.Stream.WriteAsync(RawHttp2.Frame(3, 0, 1, [0, 0, 0, 8]));
            await http2.DisposeAsync();
        }

        // It ends once all requests have.
        await door.DisposeAsync().AsTask().WaitAsync(Patience);
        Assert.Empty(door.Complaints);
        Assert.Equal(4, door.News.Count(line => line.EndsWith("the client closed the connection "
            + "before it received the response", StringComparison.Ordinal)));
    }
}
