<project xmlns="http://maven.apache.org/POM/4.0.0">
  <!-- Names the jars of Kafka's server and client, and a logger for both. -->
  <modelVersion>4.0.0</modelVersion>
  <groupId>playground</groupId>
  <artifactId>kafka</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_2.13</artifactId>
      <version>4.3.2</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <version>1.7.36</version>
    </dependency>
  </dependencies>
</project>
