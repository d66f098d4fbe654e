using System.IO.Compression;
using System.Text;

namespace Predastore.Http.Tests.Minio;

/// <summary>Archives as mc writes them, and as people pack them again.</summary>
internal sealed class MinioExport : IDisposable
{
    public const string ReadWrite = """{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]}]}""";

    private readonly string _folder = Directory.CreateTempSubdirectory("minio-export").FullName;

    /// <summary>The files of an export of identities, by name. An empty installation to begin with.</summary>
    public Dictionary<string, string> Iam { get; } = new()
    {
        ["policies.json"] = $$"""{"readwrite":{{ReadWrite}}}""",
        ["users.json"] = "{}",
        ["groups.json"] = "{}",
        ["svcaccts.json"] = "{}",
        ["user_mappings.json"] = "{}",
        ["group_mappings.json"] = "{}",
        ["stsuser_mappings.json"] = "{}",
    };

    /// <summary>The archive of identities.</summary>
    public string WriteIam(string folder = "iam-assets/", Func<string, byte[]>? save = null)
        => Write("iam.zip", [.. Iam.Select(file => (folder + file.Key, (save ?? Encoding.UTF8.GetBytes)(file.Value)))]);

    /// <summary>An archive with these files.</summary>
    public string Write(string name, params (string Path, byte[] Bytes)[] files)
    {
        string path = Path.Combine(_folder, name);
        using ZipArchive zip = new(File.Create(path), ZipArchiveMode.Create);
        foreach ((string entry, byte[] bytes) in files)
        {
            using Stream to = zip.CreateEntry(entry).Open();
            to.Write(bytes);
        }

        return path;
    }

    /// <summary>Any file.</summary>
    public string Save(string name, byte[] bytes)
    {
        string path = Path.Combine(_folder, name);
        File.WriteAllBytes(path, bytes);
        return path;
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
