using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Operations;

public sealed class PoolPressureSpecs
{
    private const string Header = "X-Predastore-Pool-Pressure";

    [Theory]
    [InlineData(true, "nearfull")]
    [InlineData(false, null)]
    public async Task Only_successful_writes_to_a_nearly_full_cluster_should_carry_the_header(bool nearlyFull, string? expected)
    {
        await using WireDoor door =
            await WireDoor.StartAsync(change: options => options with { IsNearlyFull = () => nearlyFull });
        await door.Call("PUT", "/pool").SendAsync();
        string upload = (await (door.Call("POST", "/pool/to") with { Query = ["uploads"] }).SendAsync()).Element("UploadId");
        string[] part = ["partNumber=1", $"uploadId={upload}"];
        S3Call put = door.Call("PUT", "/pool/from", [1]);
        S3Call copy = door.Call("PUT", "/pool/to") with { Headers = [("x-amz-copy-source", "/pool/from")] };

        foreach (S3Call write in (S3Call[])[put, copy, put with { Path = "/pool/to", Query = part }, copy with { Query = part }])
            Assert.Equal((200, expected), await SendAsync(write));
        Assert.Equal((412, null), await SendAsync(put with { Headers = [("If-None-Match", "*")] }));
        Assert.Equal((200, null), await SendAsync(door.Call("GET", "/pool/from")));
    }

    private static async Task<(int, string?)> SendAsync(S3Call call)
    {
        RawAnswer answer = await call.SendAsync();
        return (answer.Status, answer.Headers.GetValueOrDefault(Header));
    }
}
