using Predastore.Testing;

namespace Predastore.Host.Tests.Deploy;

/// <summary>The script with which the unit of <c>s3d server</c> checks its environment file.</summary>
public sealed class EnvironmentCheckSpecs
{
    [Theory]
    [InlineData("# a\r\n; b\r\n\r\n A = \"x # y\"\r\nB=it's#1\r\nC=#2")]
    [InlineData("A=\"x \\\n  y\\\" #\"\nB='x\\'\nC=x \\\n y\nD='x\n# y'")]
    [InlineData("\uFEFF# a\nA=")]
    public async Task File_that_systemd_reads_as_meant_should_pass(string text) => Assert.Empty(await CheckAsync(text, 0));

    [Fact]
    public async Task File_of_the_package_should_pass()
        => Assert.Empty(await CheckAsync(await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "deploy/predastore.env")), 0));

    [Theory]
    [InlineData("\nexport A=hidden", "env:2: systemd skips")]
    [InlineData("A: hidden", "env:1: systemd skips")]
    [InlineData("A=hidden # note", "env:1: systemd reads a comment")]
    [InlineData("A=\"hidden \\\n\" # note", "env:2: systemd reads a comment")]
    [InlineData("A='hidden\n\n", "env:1: the closing quote")]
    [InlineData("A=\"hidden\nMINIO_VOLUMES=\"/d\"", "env:1: the closing quote")]
    [InlineData("A=hidden \\\r\nb", "env:1: systemd cannot continue")]
    [InlineData("\uFEFFA=hidden", "env:1: save the file as UTF-8")]
    public async Task Line_that_systemd_would_misread_should_be_named_and_not_quoted(string text, string message)
    {
        string output = await CheckAsync(text, 2);

        Assert.Contains(message, output);
        Assert.DoesNotContain("hidden", output);
    }

    private static async Task<string> CheckAsync(string text, int exitCode)
    {
        using var temp = new TempFolder();
        string script = Path.Combine(Checkout.Root, "deploy/check-environment");
        return (await ExternalProgram.RunAsync([script, temp.Write("env", text)])).Require(exitCode);
    }
}
