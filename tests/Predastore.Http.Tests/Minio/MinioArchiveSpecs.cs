using System.Text;
using Predastore.Http.Admin.Users;
using Predastore.Http.Minio;

namespace Predastore.Http.Tests.Minio;

/// <summary>Archives in the forms that people have: the same users, or the true cause with file and entry.</summary>
public sealed class MinioArchiveSpecs : IDisposable
{
    private readonly MinioExport _export = new();

    public MinioArchiveSpecs() => _export.Iam["users.json"] = """{"zo\u00eb":{"secretKey":"secret of zo\u00eb","status":"enabled"}}""";

    public void Dispose() => _export.Dispose();

    public static TheoryData<string, string, Func<string, byte[]>> SameArchives => new()
    {
        { "as mc writes it", "iam-assets/", Encoding.UTF8.GetBytes },
        { "below another folder", "backup 2025/myminio-iam-info/iam-assets/", Encoding.UTF8.GetBytes },
        { "without a folder", "", Encoding.UTF8.GetBytes },
        { "by an old program on Windows", "iam-assets\\", Encoding.UTF8.GetBytes },
        { "saved as UTF-16", "iam-assets/", text => [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(text)] },
        { "saved with a mark and Windows line ends", "iam-assets/", text => [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(text.Replace("{", "{\r\n", StringComparison.Ordinal))] },
    };

    [Theory]
    [MemberData(nameof(SameArchives))]
    public void Archive_in_another_form_should_have_the_same_users(string form, string folder, Func<string, byte[]> save)
    {
        MinioImport import = Read(_export.WriteIam(folder, save));
        ImportedKey key = Assert.Single(import.Items.OfType<ImportedKey>());
        Assert.True((key.Name, key.Secret) == ("zo\u00eb", "secret of zo\u00eb"), form);
        Assert.Equal("zo-", Assert.Single(import.Items.OfType<ImportedUser>()).Name);
    }

    [Fact]
    public void Names_that_cannot_stay_should_be_others_and_no_policy_should_be_lost()
    {
        _export.Iam["users.json"] = """{"eve":{"secretKey":"secret-of-eve","status":"enabled"},"Eve":{"secretKey":"secret-of-Eve","status":"enabled"}}""";
        _export.Iam["policies.json"] = $$"""{"dev":{{MinioExport.ReadWrite}},"de:v":{{MinioExport.ReadWrite}},"de-v":{{MinioExport.ReadWrite}},"{{new string('p', 200)}}":{{MinioExport.ReadWrite}}}""";
        _export.Iam["user_mappings.json"] = """{"eve":{"policy":"de:v,dev"}}""";
        MinioImport import = Read(_export.WriteIam());
        Assert.Equal(["de-v", "de-v-2", "dev", new string('p', 126) + "-2"], import.Items.OfType<ImportedPolicy>().Select(policy => policy.Name));
        ImportedUser eve = import.Items.OfType<ImportedUser>().Single(user => user.Name == "eve-2");
        Assert.Equal(["de-v-2", "dev"], eve.Policies);
        Assert.Equal([("Eve", "Eve"), ("eve", "eve-2")], import.Items.OfType<ImportedKey>().Select(key => (key.Name, key.User!)));
        Assert.Equal(3, import.Losses.Count);
    }

    [Fact]
    public void Keys_should_carry_over_unless_their_user_stays_behind()
    {
        _export.Iam["users.json"] = """{"eve":{"secretKey":"secret-of-eve","status":"enabled"},"old":{"secretKey":"secret-of-old","status":"disabled"},"ann":{"secretKey":"secret-of-ann","status":"enabled"}}""";
        _export.Iam["groups.json"] = """{"gone":{"status":"disabled","members":["ann"]}}""";
        (string Parent, string More)[] accounts =
        [
            ("eve", ",'expiration':'2099-01-01T00:00:00Z','name':'n','description':'d'"), ("old", ""), ("ann", ""), ("eve", ",'expiration':'2001-01-01T00:00:00Z'"),
            ("uid=x,dc=min", ""), ("oCnAoSQFtdVQtKwrB73jnVDnvzRWg0ct22FkRXURbq4", ""), ("minioadmin", ""), ("eve", ",'sessionPolicy':{'Version':'2012-10-17','Statement':[]}"),
        ];
        _export.Iam["svcaccts.json"] = "{" + string.Join(',', accounts.Select((account, at)
            => $"'{at + 1}':{{'parent':'{account.Parent}','secretKey':'secret-of-key','claims':{{'sa-policy':'inherited-policy'}},'status':'on'{account.More}}}")).Replace('\'', '"') + "}";
        MinioImport import = Read(_export.WriteIam());
        Assert.Equal(
            ["ann off", "eve on", "old off", "1 on", "2 off", "3 off", "8 on"], import.Items.OfType<ImportedKey>().Select(key => $"{key.Name} {(key.Inactive ? "off" : "on")}"));
        ImportedKey first = import.Items.OfType<ImportedKey>().Single(key => key.Name == "1");
        Assert.Equal(("n: d", 2099, null), (first.Description, first.Expires?.Year, first.Policy));
        Assert.Equal(MinioPolicy.Nothing, import.Items.OfType<ImportedKey>().Single(key => key.Name == "8").Policy);
        string[] losses =
        [
            "gone: It is disabled", "4: It expired at 2001", "5: It belongs to uid=x,dc=min, but was not issued through LDAP",
            "6: It belongs to oCnAoSQFtdVQtKwrB73jnVDnvzRWg0ct22FkRXURbq4, an OpenID",
            "7: It belongs to minioadmin, who is not in the archive. If this is the root user of MinIO, add --root-user minioadmin",
        ];
        Assert.Equal(losses.Length, import.Losses.Count);
        Assert.All(losses.Zip(import.Losses), pair => Assert.StartsWith(pair.First, $"{pair.Second.Name}: {pair.Second.Reason}", StringComparison.Ordinal));
    }

    [Fact]
    public void Key_of_a_user_with_the_name_of_the_root_should_stay_with_that_user()
    {
        using var export = new MinioExport();
        export.Iam["users.json"] = """{"admin":{"secretKey":"its-secret","status":"disabled"}}""";
        export.Iam["svcaccts.json"] = """{"app":{"parent":"admin","secretKey":"app-secret","status":"on"}}""";

        MinioImport import = MinioImport.Read(export.WriteIam(), null, "admin", DateTimeOffset.UnixEpoch);

        ImportedKey key = import.Items.OfType<ImportedKey>().Single(one => one.Name == "app");
        Assert.Equal(("admin", true), (key.User, key.Inactive));
    }

    [Fact]
    public void Files_that_a_Mac_adds_should_not_count()
    {
        byte[] junk = [0, 5, 22, 7];
        string path = _export.Write("mac.zip", ("__MACOSX/iam-assets/users.json", junk), ("iam-assets/._users.json", junk), ("iam-assets/.DS_Store", junk), ("iam-assets/users.json", Encoding.UTF8.GetBytes(_export.Iam["users.json"])));
        MinioImport import = Read(path);
        Assert.Single(import.Items.OfType<ImportedUser>());
        Assert.Contains(import.Losses, loss => loss is { Kind: "file", Name: "policies.json" });
    }

    [Fact]
    public void What_is_no_archive_should_be_named()
    {
        string right = _export.WriteIam();
        byte[] bytes = File.ReadAllBytes(right);
        RefusedAs("is empty", _export.Save("empty.zip", []));
        RefusedAs("not a complete zip archive", _export.Save("cut.zip", bytes[..(bytes.Length / 2)]));
        RefusedAs("is a gzip file", _export.Save("x.tar.gz", [0x1F, 0x8B, 8, 0, 0, 0, 0, 0]));
        RefusedAs("is JSON", _export.Save("users.json", "{\"a\": 1}"u8.ToArray()));
        RefusedAs("is a directory", Path.GetDirectoryName(right)!);
        RefusedAs("Could not find file", right + ".missing");
        RefusedAs("contains another archive, export/iam.zip", _export.Write("outer.zip", ("export/iam.zip", bytes)));
        RefusedAs("pass it with --buckets", _export.Write("buckets.zip", ("photos/notification.xml", "<NotificationConfiguration/>"u8.ToArray())));
        RefusedAs("contains none of policies.json", _export.Write("other.zip", ("readme.txt", [1])));
        RefusedAs("two files users.json, a/users.json and b/users.json", _export.Write("two.zip", ("a/users.json", "{}"u8.ToArray()), ("b/users.json", "{}"u8.ToArray())));
        Assert.Contains("pass it with --iam", Assert.Throws<MinioArchiveException>(() => MinioImport.Read(null, right, null, DateTimeOffset.UtcNow)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Damaged_and_encrypted_files_should_be_named()
    {
        // Big enough to be compressed to something that a flipped bit changes.
        _export.Iam["users.json"] = "{" + string.Join(',', Enumerable.Range(0, 50).Select(i => $$"""{{"\"user"}}{{i}}":{"secretKey":"{{Guid.NewGuid()}}","status":"enabled"}""")) + "}";
        byte[] bytes = File.ReadAllBytes(_export.WriteIam());
        int name = bytes.AsSpan().IndexOf("iam-assets/users.json"u8);
        byte[] damaged = [.. bytes];
        damaged[name + 600] ^= 1;
        RefusedAs("iam-assets/users.json", _export.Save("damaged.zip", damaged));

        // The flag of encryption, in the file's own header and in the directory.
        byte[] encrypted = [.. bytes];
        encrypted[name - 30 + 6] |= 1;
        encrypted[bytes.AsSpan().LastIndexOf("iam-assets/users.json"u8) - 46 + 8] |= 1;
        RefusedAs("iam-assets/users.json is encrypted; unpack the archive with its password", _export.Save("encrypted.zip", encrypted));
    }

    [Fact]
    public void Bomb_should_be_refused_before_it_is_unpacked()
    {
        byte[] zeros = new byte[MinioArchive.FileBytesMax + 1];
        string path = _export.Write("bomb.zip", ("iam-assets/users.json", zeros));
        Assert.True(new FileInfo(path).Length < 1 << 20);
        RefusedAs("iam-assets/users.json is too large", path);
    }

    [Theory]
    [InlineData("users.json", """{"a":{"secretKey":"secret-of-a"},}""", "iam-assets/users.json, line 1, byte 34")]
    [InlineData("users.json", """{"a":{"secretKey":["secret-of-a"]}}""", "at $.a.secretKey")]
    [InlineData("users.json", """{"a":{"secretKey":"1"},"a":{"secretKey":"2"}}""", "is not the JSON that MinIO writes")]
    [InlineData("policies.json", """{"p":{"Statement":[{"Effect":"Deny","Effect":"Allow"}]}}""", "is not the JSON that MinIO writes")]
    [InlineData("groups.json", "null", null)]
    public void Changed_file_should_be_read_or_named_with_its_place(string file, string text, string? problem)
    {
        _export.Iam[file] = text;
        string path = _export.WriteIam();
        if (problem is null)
            Read(path);
        else
            Assert.DoesNotContain("secret-of-a", RefusedAs(problem, path), StringComparison.Ordinal);
    }

    private static MinioImport Read(string path) => MinioImport.Read(path, null, null, DateTimeOffset.UtcNow);

    private static string RefusedAs(string problem, string path)
    {
        string message = Assert.Throws<MinioArchiveException>(() => Read(path)).Message;
        Assert.StartsWith(path + ": ", message, StringComparison.Ordinal);
        Assert.Contains(problem, message, StringComparison.Ordinal);
        return message;
    }
}
