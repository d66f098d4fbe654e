using System.IO.Compression;
using System.Text;
using Predastore.Cluster.Tests.Clients;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;

namespace Predastore.Cluster.Tests.Permissions;

/// <summary>A real MinIO and a real <c>s3d server</c>, which the real <c>mc</c> knows as <c>old</c> and <c>new</c>.</summary>
internal sealed class StorePair(OtherStore minio) : IDisposable
{
    public const string UserSecret = "the-secret-of-a-user";

    private readonly HttpClient _http = OneServer.Http();

    public OneServer Server { get; } = new();

    /// <summary>The root user of MinIO.</summary>
    public Caller Old => new(_http, minio.Url, minio.KeyId, minio.Secret);

    /// <summary>The root user of Predastore.</summary>
    public Caller New => new(_http, Server.Url, OneServer.User, OneServer.Password);

    /// <summary>Starts MinIO. The test starts <see cref="Server"/>.</summary>
    public static async Task<StorePair> CreateAsync()
    {
        OtherStore.Program("minio-mc");
        return new StorePair(await OtherStore.MinioAsync());
    }

    /// <summary>Runs a command of mc that must succeed, and returns its output.</summary>
    public async Task<string> McAsync(string words)
    {
        (int code, string said) = await ClientSpecs.RunAsync(OtherStore.Program("minio-mc"), words.Split(' '), Server[""], new()
        {
            ["MC_CONFIG_DIR"] = Server["mc"],
            ["MC_UPDATE"] = "off",
            ["MC_HOST_old"] = Alias(Old),
            ["MC_HOST_new"] = Alias(New),
            ["no_proxy"] = "*",
            ["NO_PROXY"] = "*",
        });
        Assert.True(code == 0, $"mc {words}: {said}");
        return said;

        static string Alias(Caller root) => root.Url.Replace("//", $"//{root.KeyId}:{root.Secret}@", StringComparison.Ordinal);
    }

    /// <summary>Imports an archive with --replace, and returns the report.</summary>
    /// <param name="flag"><c>--iam</c> or <c>--buckets</c>.</param>
    /// <param name="files">Paths and texts.</param>
    public async Task<string> ImportAsync(string flag, params (string Path, string Text)[] files)
    {
        string archive = Server[$"{Guid.NewGuid()}.zip"];
        using (var zip = new ZipArchive(File.Create(archive), ZipArchiveMode.Create))
        {
            foreach ((string path, string text) in files)
            {
                using Stream entry = zip.CreateEntry(path).Open();
                entry.Write(Encoding.UTF8.GetBytes(text));
            }
        }

        return await Server.AskAsync("admin", "import", "minio", flag, archive, "--replace");
    }

    public void Dispose()
    {
        _http.Dispose();
        Server.Dispose();
        minio.Dispose();
    }
}
