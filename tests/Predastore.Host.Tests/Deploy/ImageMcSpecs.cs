using System.Diagnostics;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Host.Tests.Deploy;

/// <summary>The image's <c>mc</c> script, with a fake <c>curl</c>. The package tests run it against a real server.</summary>
public sealed class ImageMcSpecs : FolderSpecs
{
    [Theory]
    [InlineData("ping s3", "--+", 0)]
    [InlineData("ping s3 --count 1", "+", 0)]
    [InlineData("--insecure ping -c 1 s3", "-", 1)]
    [InlineData("ping --count=3 -i 5 s3", "+-+", 0)]
    [InlineData("ping -c 2 s3", "+-", 1)]
    [InlineData("ping s3 -c 9 --exit", "-+", 0)]
    [InlineData("ping s3 -c 9 --error-count 2", "-+--", 1)]
    [InlineData("ready s3 --quiet", "-+", 0, "cluster")]
    public async Task Health_check_should_end_as_its_flags_say(string line, string responses, int exitCode, string path = "live")
    {
        await RunAsync(line, responses, exitCode);

        string[] requests = await File.ReadAllLinesAsync(Temp["requests"]);
        Assert.Equal(responses.Length, requests.Length);
        Assert.All(requests, request => Assert.EndsWith($" http://127.0.0.1:9000/minio/health/{path}", request));
    }

    [Theory]
    [InlineData("ping s3 --count", "--count needs a whole number")]
    [InlineData("ping s3 -i 1s", "-i needs a whole number")]
    [InlineData("ping s3 --distributed", "--distributed is not supported")]
    [InlineData("ping unknown", "no alias 'unknown'")]
    [InlineData("ping", "mc ping ALIAS")]
    public async Task Wrong_command_should_be_refused(string line, string why)
        => Assert.Contains(why, await RunAsync(line, "+", exitCode: 1));

    // Each character of the responses is one request: "+" succeeds, and "-" fails.
    private async Task<string> RunAsync(string line, string responses, int exitCode)
    {
        const string Script = """
            curl() { echo "$*" >> "$REQUESTS"; next=$RESPONSES; RESPONSES=${next#?}; [ "${next#+}" != "$next" ]; }
            sleep() { :; }
            . deploy/image/mc
            """;
        var start = new ProcessStartInfo("sh", ["-c", Script, "mc", .. line.Split(' ')]) { WorkingDirectory = Checkout.Root };
        start.Environment["MC_HOST_s3"] = "http://user:password@127.0.0.1:9000";
        start.Environment["REQUESTS"] = Temp["requests"];
        start.Environment["RESPONSES"] = responses;
        return (await ExternalProgram.RunAsync(start)).Require(exitCode);
    }
}
