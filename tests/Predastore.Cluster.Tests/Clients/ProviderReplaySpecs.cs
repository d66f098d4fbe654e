using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;

namespace Predastore.Cluster.Tests.Clients;

/// <summary>Replays the calls of the Terraform and Crossplane providers. The run on MinIO checks the expectations.</summary>
public sealed class ProviderReplaySpecs
{
    [SkippableFact]
    public async Task Provider_calls_should_converge_on_MinIO_and_on_Predastore()
    {
        string python = OtherStore.Program("minio-python");
        string script = Path.Combine(AppContext.BaseDirectory, "Clients", "provider_replay.py");
        using OtherStore minio = await OtherStore.MinioAsync();
        using var server = new OneServer();
        await server.StartAsync(server["d"]);
        string[] target = [minio.Url, minio.KeyId, minio.Secret];
        string[][] runs = [["minio", .. target], ["predastore", server.Url, OneServer.User, OneServer.Password]];

        foreach (string[] run in runs)
        {
            (int code, string output) = await ClientSpecs.RunAsync(python, [script, .. run, .. target], server[""], []);
            Assert.True(code == 0, $"{run[0]}: {output}");
        }
    }
}
