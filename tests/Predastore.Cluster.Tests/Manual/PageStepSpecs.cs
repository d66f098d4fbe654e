namespace Predastore.Cluster.Tests.Manual;

public sealed class PageStepSpecs
{
    [Fact]
    public void Output_should_belong_to_the_block_before_it_in_the_same_section()
    {
        const string Page = "```sh\n# one\na\n```\nIt prints:\n```text\nA\n```\n```sh\nb\n```\n## Next\n```text\nB\n```\n";

        Assert.Equal([new PageStep("# one\na\n", "A\n"), new PageStep("b\n", "")], PageStep.Parse(Page));
    }

    [Theory]
    [InlineData("state   ok\n...\n3 nodes", null)]
    [InlineData("leader is ...", null)]
    [InlineData("state", "state")]
    [InlineData("2 nodes", "2 nodes")]
    [InlineData("3 nodes\nstate ok", "state ok")]
    public void Shown_lines_should_be_whole_lines_of_the_output_in_order(string shown, string? missing)
        => Assert.Equal(missing, PageStep.FirstMissingLine(shown, "state ok\nleader is node 2\n  3 nodes\n"));
}
