using System.Security.Cryptography;
using System.Text;
using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Tests.Minio.Volume;

public sealed class MinioKeysSpecs
{
    private const string Name = "a&b<é>\u2028", User = "config/iam/users/reader/identity.json";
    private const string WrappedKey = $"{XlFile.Sse}s3-kms-sealed-key";

    private static readonly MinioKms OtherSecret = MinioKms.TryParse($"my-key:{Convert.ToBase64String(new byte[32])}")!;

    [Theory]
    [InlineData(MinioSample.JsonKeys)]
    [InlineData(MinioSample.BinaryKeys)]
    public void Key_of_MinIO_should_open_the_ETag_of_its_object(string release)
    {
        MinioSample sample = MinioSample.Of(release);
        Assert.Equal(
            release == MinioSample.JsonKeys,
            sample.VersionOf("secret", "kms/context").System[WrappedKey].StartsWith("eyJhZWFk", StringComparison.Ordinal));
        foreach ((string key, string kind) in new[]
            { ($"s3/{Name}", "SSE-S3"), ($"kms/{Name}", "SSE-KMS"), ($"client/{Name}", "SSE-C"), ("kms/context", "SSE-KMS") })
        {
            XlVersion version = sample.VersionOf("secret", key);
            byte[] md5 = MinioSample.KeysOf("secret", key, version)!.OpenEtag(Convert.FromHexString(version.Headers["etag"]));

            Assert.Equal(kind, version.Encryption);
            Assert.Equal(16, md5.Length);

            // The newer release computes the MD5 only if clients get to see it.
            if (kind == "SSE-S3" || release == MinioSample.JsonKeys)
                Assert.Equal(MD5.HashData(key == "kms/context" ? "context"u8 : "escaped in the context"u8), md5);
        }
    }

    [Theory]
    [InlineData(MinioSample.JsonKeys, "s3")]
    [InlineData(MinioSample.BinaryKeys, "kms")]
    [InlineData(MinioSample.BinaryKeys, "client")]
    public void Key_should_open_only_for_its_object_and_its_secret(string release, string kind)
    {
        (string key, byte[] client) = ($"{kind}/{Name}", MinioSample.ClientKey);
        XlVersion version = MinioSample.Of(release).VersionOf("secret", key);

        Assert.Throws<InvalidDataException>(() => new MinioKeys("other", key, version, MinioSample.Kms, client));
        Assert.Throws<InvalidDataException>(() => new MinioKeys("secret", "other", version, MinioSample.Kms, client));
        Assert.Throws<InvalidDataException>(() => new MinioKeys("secret", key, version, OtherSecret, new byte[32]));
        Assert.Throws<InvalidDataException>(() => new MinioKeys("secret", key, version, MinioKms.None, []));
    }

    [Theory]
    [InlineData("""{"aead":"ChaCha20Poly1305","iv":"","nonce":"","bytes":""}""", "old cipher")]
    [InlineData("""{"aead":"AES-256-GCM-HMAC-SHA-256","iv":"","nonce":"","bytes":""}""", "static KMS key")]
    [InlineData("""{"aead":5}""", "invalid")]
    [InlineData("the key of a key server", "static KMS key")]
    public void Key_of_another_kind_should_be_named(string wrapped, string problem) => Assert.Contains(
        problem,
        Assert.Throws<InvalidDataException>(() => MinioSample.Kms.Open("my-key", Encoding.UTF8.GetBytes(wrapped), [])).Message);

    [Theory]
    [InlineData(MinioSample.JsonKeys)]
    [InlineData(MinioSample.BinaryKeys)]
    public void Configuration_should_open_only_under_its_name_and_undamaged(string release)
    {
        byte[] stored = MinioSample.Of(release).SystemObject(User);

        Assert.Contains("secret-of-reader", Encoding.UTF8.GetString(MinioSample.Kms.OpenConfiguration(User, stored)));
        Assert.Contains("is not the key", Refusal(MinioSample.Kms, "config/config.json", stored));
        Assert.Contains("is not the key", Refusal(OtherSecret, User, stored));
        Assert.Contains("does not have", Refusal(MinioKms.None, User, stored));
        Assert.Contains("damaged", Refusal(MinioSample.Kms, User, stored[..^1]));
        Assert.Contains("root password", Refusal(MinioSample.Kms, User, stored[1..]));
        Assert.Equal("{}"u8.ToArray(), MinioKms.None.OpenConfiguration(User, [.. "{}"u8]));

        static string Refusal(MinioKms kms, string key, byte[] bytes)
            => Assert.Throws<InvalidDataException>(() => kms.OpenConfiguration(key, bytes)).Message;
    }

    [Theory]
    [InlineData("name", 32, true)]
    [InlineData("name", 31, false)]
    [InlineData("name", 33, false)]
    [InlineData("", 32, false)]
    [InlineData("a:b", 32, false)]
    public void Variable_should_have_a_name_and_32_bytes(string name, int bytes, bool isValid)
        => Assert.Equal(isValid ? name : null, MinioKms.TryParse($"{name}:{Convert.ToBase64String(new byte[bytes])}\n")?.Name);
}
