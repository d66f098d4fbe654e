using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Plans;
using Predastore.Host.Tests.Config;
using Predastore.Http.Requests;
using Xunit;

namespace Predastore.Host.Tests.Nodes;

public sealed class OpenFilesSpecs
{
    private static readonly NodePlan[] Node = [Sample.PlanOf(ClusterFile.Parse(Sample.Three, "/etc/p/x.toml"))];

    [Fact]
    public void Limit_should_be_refused_warned_of_or_enough()
    {
        (int enough, int least) = OpenFiles.Need(Node);

        Assert.InRange(least, 300, 600);
        Assert.InRange(enough, 2_000, 20_000);
        Assert.Contains($"LimitNOFILE={enough}", Assert.Throws<StartupException>(() => OpenFiles.Check(Node, least - 1)).Message);
        Assert.Contains($"may open {least} files", OpenFiles.Check(Node, least));
        Assert.Null(OpenFiles.Check(Node, enough));
        Assert.Null(OpenFiles.Check(Node, null));
    }

    [Fact]
    public void Clients_should_leave_the_files_that_the_node_needs()
    {
        int enough = OpenFiles.Need(Node).Enough;

        Assert.Equal(new S3Limits(), OpenFiles.ForClients(Node, null));
        Assert.Equal(new S3Limits(), OpenFiles.ForClients(Node, 1 << 20));
        Assert.InRange(OpenFiles.ForClients(Node, enough).ConnectionsMax, 1000, enough / 2);
        Assert.Equal(250, OpenFiles.ForClients(Node, 1000).ConnectionsMax);
    }

    [SkippableFact]
    public void Limit_of_this_process_should_be_read()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "other systems do not tell it");

        Assert.InRange(OpenFiles.Limit() ?? int.MaxValue, 64, int.MaxValue);
    }
}
