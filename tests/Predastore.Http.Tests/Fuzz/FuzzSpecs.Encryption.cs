using System.Text;
using Predastore.Http.Requests.Encryption;
using Predastore.Http.Settings;

namespace Predastore.Http.Tests.Fuzz;

/// <summary>What clients and owners of buckets write about encryption.</summary>
public sealed partial class FuzzSpecs
{
    [Fact]
    public void Encryption_settings_should_name_a_possible_key_or_be_refused() => Fuzz(
        Inputs("<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>aws:kms</SSEAlgorithm><KMSMasterKeyID>arn:aws:kms:a:1:key/b</KMSMasterKeyID></ApplyServerSideEncryptionByDefault><BucketKeyEnabled>true</BucketKeyEnabled></Rule></ServerSideEncryptionConfiguration>",
            ["<Rule>", "</Rule>", "AES256", "aws:kms", "arn:aws:kms:", "alias/", "key/", "<KMSMasterKeyID>", "</KMSMasterKeyID>", "<BlockedEncryptionTypes><EncryptionType>SSE-C</EncryptionType></BlockedEncryptionTypes>", "true", "false"]),
        input => input.Length * 2,
        input =>
        {
            // The answers to uploads show the key id in a header.
            if (DefaultEncryption.Read(Encoding.UTF8.GetBytes(input)).KeyId is { } key && (!KeyName.IsValid(KeyName.Of(key)) || key.Any(one => one is <= ' ' or >= (char)127)))
                throw new InvalidOperationException($"the key {key}");
        });

    [Fact]
    public void Encryption_context_should_be_an_object_or_be_refused() => Fuzz(
        Inputs("""{"aws:s3:arn": "arn:aws:s3:::b", "a": "b"}""", ["{", "}", "\"a\"", ":", ",", "1", "null", "[", "]", "\"\\ud800\"", "\"\\u0000\"", "{\"a\":", "//"]),
        input => input.Length * 3,
        input =>
        {
            byte[] context = KmsHeaders.ParseContext(Convert.ToBase64String(Encoding.UTF8.GetBytes(input)));
            if (!Encoding.UTF8.GetString(context).TrimStart().StartsWith('{'))
                throw new InvalidOperationException("no object");
        });
}
