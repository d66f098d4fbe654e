using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.WebConsole;

/// <summary>The part of <see cref="ConsoleTourSpecs"/> that every run has time for.</summary>
[Collection(HostInterfaces.Name)]
public sealed class ShortTourSpecs(ITestOutputHelper output)
{
    [SkippableFact]
    public Task Console_should_sign_in_move_files_and_manage_users() =>
        Tour.RunAsync("tour-short.mjs", ClusterShape.One, TimeSpan.FromMinutes(9), output);
}
